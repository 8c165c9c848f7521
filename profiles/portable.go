package profiles

import (
	"path/filepath"
	"slices"
	"strings"
)

// ForInstall returns the text that a board stores for a valid profile: the file in UTF-8, with its comments and layout.
// A relative secret_file could not be found from there, so such a profile is installed as [Profile.Portable].
func ForInstall(file string, data []byte) ([]byte, error) {
	p, err := Parse(file, data)
	if err != nil {
		return nil, err
	}
	if p.SecretFile != "" && !filepath.IsAbs(p.SecretFile) {
		return p.Portable(), nil
	}
	return yamlText(data), nil
}

// Portable is the profile as a file for other boards: it holds the secret, and its defaults are comments. A new board
// refuses keys that its version does not support, so a key is only set where the owner chose a value.
func (p *Profile) Portable() []byte { return defaultsAsComments(p.YAML(true), p) }

// WithoutSecret is the effective profile without the line of the secret, for [Profile.ParseBeside].
func (p *Profile) WithoutSecret() string {
	lines := slices.Collect(strings.Lines(string(p.With(p.Secret).render(false))))
	return strings.Join(slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, "secret:") }), "")
}

// ParseBeside reads another machine's WithoutSecret, with this profile's secret. It skips the keys of newer versions.
func (p *Profile) ParseBeside(text string) (*Profile, error) {
	other, _, err := ParseKnown("the board's profile", []byte("secret: "+p.Secret.Reveal()+"\n"+text))
	return other, err
}

// alwaysWritten names keys and sections that stay even at their default. Scripts edit the line of etcd.tls, as the
// guide to adoption does.
func alwaysWritten(path string) bool {
	return slices.Contains([]string{"boards", "voters", "discovery", "network", "etcd", "etcd.tls", "heal"}, path)
}

// defaultsAsComments puts a # before each key of text without which it still means p, and before each section that
// has no key left. text has one key per line and holds the secret itself. Parse decides what a default is, so a new
// key needs nothing here.
func defaultsAsComments(text []byte, p *Profile) []byte {
	lines := strings.SplitAfter(string(text), "\n")
	paths := make([]string, len(lines))
	section := ""
	for i, line := range lines {
		name, _, isKey := strings.Cut(strings.TrimSpace(line), ":")
		switch {
		case !isKey || strings.HasPrefix(name, "#"):
		case line[0] == ' ':
			paths[i] = section + "." + name
		default:
			section, paths[i] = name, name
		}
	}
	// From the end, so that the keys of a section come before its own line.
	for i, path := range slices.Backward(paths) {
		if path == "" || alwaysWritten(path) {
			continue
		}
		line := lines[i]
		indent := len(line) - len(strings.TrimLeft(line, " "))
		lines[i] = line[:indent] + "#" + line[indent:]
		if same, err := Parse("", withoutComments(lines)); err != nil || !same.Equal(p) {
			lines[i] = line
		}
	}
	return []byte(strings.Join(lines, ""))
}

// withoutComments joins the lines that are not comments. They are few, so the result is much quicker to parse.
func withoutComments(lines []string) (text []byte) {
	for _, line := range lines {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			text = append(text, line...)
		}
	}
	return text
}
