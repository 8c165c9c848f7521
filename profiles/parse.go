package profiles

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"muster/internal/regular"
)

const (
	profileLimit    = 64 << 10 // bytes; a profile that explains every key has about 3 KiB
	secretFileLimit = 4 << 10  // bytes
)

// Load reads the profile at path. The error is Problems if the file could be
// read; otherwise it wraps that of package os, so that a caller can tell a
// missing profile (fs.ErrNotExist) from a bad one.
func Load(path string) (*Profile, error) {
	data, err := Read(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, data)
}

// Read is the text of a profile for Parse; of a file that is too large to be one,
// the beginning. The error wraps that of package os.
func Read(path string) ([]byte, error) {
	data, err := readAtMost(path, profileLimit+1)
	if err != nil {
		return nil, fmt.Errorf("cannot read profile: %w", err)
	}
	return data, nil
}

// Parse reads a profile. file names it in problems, and its folder is where a
// relative secret_file is looked for; reading that file is the only I/O. The
// error is Problems, with every mistake at once.
func Parse(file string, data []byte) (*Profile, error) {
	d := read(file, data, Secret{})
	if len(d.problems) > 0 {
		return nil, d.problems.ordered()
	}
	return d.profile, nil
}

// ParseKnown is Parse for a profile that a board has stored, perhaps with another version. If unknown keys are its only
// problems, it returns them beside the profile. A path or a URL may contain curly quotes, because releases have
// installed such profiles.
func ParseKnown(file string, data []byte) (p *Profile, unknown Problems, err error) {
	d := newDecoder(file, Secret{})
	d.stored = true
	d.decode(data)
	if slices.ContainsFunc(d.problems, func(p Problem) bool { return !p.Unknown }) {
		return nil, nil, d.problems.ordered()
	}
	return d.profile, d.problems.ordered(), nil
}

// ParseSettings is Parse for a profile whose secret does not matter: it may be missing, masked or out of date. The
// result holds a placeholder, from which no key may be derived.
func ParseSettings(file string, data []byte) (*Profile, error) {
	d := read(file, data, placeholder())
	if len(d.problems) > 0 {
		return nil, d.problems.ordered()
	}
	return d.profile, nil
}

func placeholder() Secret { return secretOf([secretBytes]byte{}) }

// KeyLines returns the line of each key that a profile's text sets, by names such as "etcd.quota".
func KeyLines(data []byte) map[string]int { return read("", data, placeholder()).lines }

// read decodes a profile. A secret that is not zero stands in for the profile's own.
func read(file string, data []byte, secret Secret) *decoder {
	d := newDecoder(file, secret)
	d.decode(data)
	return d
}

func (d *decoder) decode(data []byte) {
	if len(data) > profileLimit {
		d.reject(1, "", "is larger than 64 KiB, which is too large for a profile. Check that this is the right file", "")
		return
	}
	d.text = yamlText(data)
	if line, what := notText(d.text); what != "" {
		d.reject(line, "", what, "plain text in UTF-8, or in UTF-16 with a byte order mark")
		return
	}
	if root := d.document(); root != nil {
		d.structure(root, "", 0)
		d.mapping(root, "", schema())
		d.crossCheck(root.Line)
		d.checkPing()
	}
	if found := d.lookalikes(); len(found) > 0 {
		d.problems = found // the others may only be their consequences
	}
}

// lookalikes returns a problem for each line with a curly quote or an invisible character. In a stored profile, they
// count only if they can be the cause of another problem.
func (d *decoder) lookalikes() (found Problems) {
	for i, text := range strings.Split(string(d.text), "\n") {
		mayFollow := func(p Problem) bool { return !p.Unknown || p.Line == i+1 }
		if d.stored && !slices.ContainsFunc(d.problems, mayFollow) {
			continue
		}
		if what, accepted := lookalike(lineOf(text, "").code); what != "" {
			found = append(found, Problem{File: d.file, Line: i + 1, What: what, Accepted: accepted})
		}
	}
	return found
}

// document finds the one mapping that a profile consists of, or reports why
// there is none and returns nil. Empty documents beside it are ignored.
func (d *decoder) document() *yaml.Node {
	var root *yaml.Node
	for dec := yaml.NewDecoder(bytes.NewReader(d.text)); ; {
		var doc yaml.Node
		if err := dec.Decode(&doc); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			d.syntax(d.text, err)
			return nil
		}
		if root == nil || isNull(root) {
			root = doc.Content[0]
		} else if !isNull(doc.Content[0]) {
			d.reject(max(doc.Line, 1), "", "a second YAML document begins on this line", "one document")
			return nil
		}
	}
	if root == nil {
		d.reject(1, "", "is empty", `a profile, which you can create with "agent profile new"`)
		return nil
	}
	if d.rejectTypoIn(root, "") {
		return nil
	}
	if root.Kind != yaml.MappingNode {
		d.reject(max(root.Line, 1), "", "is "+kindOf(root)+", not keys with values", "lines of the form \"key: value\"")
		return nil
	}
	return root
}

// syntax turns an error of package yaml into a Problem. Its texts name what was
// expected and never what stands there, except for the anchor, which is left out.
func (d *decoder) syntax(data []byte, err error) {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	yamlLine := regexp.MustCompile(`^line ([0-9]+): `)
	yamlAnchor := regexp.MustCompile(`(?s)^unknown anchor '(.*)' referenced$`)
	yamlParser := regexp.MustCompile(`^did not find expected (<|node content|key|'-' ind|',' or)|` +
		`^found (duplicate %|incompatible|undefined tag)`)
	if m := yamlAnchor.FindStringSubmatch(text); m != nil {
		before, _, _ := bytes.Cut(data, []byte("*"+m[1]))
		if line := 1 + bytes.Count(before, []byte("\n")); !d.rejectTypos(line) {
			d.reject(line, "", "YAML anchors and aliases are not supported", "a literal value")
		}
		return
	}
	line := 1
	if m := yamlLine.FindStringSubmatch(text); m != nil {
		text = text[len(m[0]):]
		line, _ = strconv.Atoi(m[1])
		// yaml.v3 v3.0.1 decode.go counts from 1 for errors of its scanner
		// and from 0 for those of its parser.
		if yamlParser.MatchString(text) {
			line++
		}
	}
	gaveUp := line
	if strings.Contains(text, "tab character") {
		gaveUp = len(data) // package yaml names the line of the value before the tab
	}
	if !d.rejectTypos(gaveUp) {
		d.reject(line, "", "is not valid YAML: "+text, "")
	}
}

// readSecretFile resolves secret_file. The error names no path: that may be
// a secret that was put behind the wrong key.
func readSecretFile(profile, path string) (Secret, error) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(profile), path)
	}
	data, err := readAtMost(path, secretFileLimit)
	if err != nil {
		if inner, ok := errors.AsType[*os.PathError](err); ok {
			err = inner.Err
		}
		return Secret{}, fmt.Errorf("cannot be read: %w", err)
	}
	// People copy the whole line out of a profile, or note what the secret is for.
	text := regexp.MustCompile(`(?m)(^|\s)#.*|^\s*secret:`).ReplaceAll(Text(data), nil)
	if line, what := notText(text); line > 0 {
		return Secret{}, errors.New(what)
	}
	value := strings.Trim(strings.TrimSpace(string(text)), `"'`)
	if what, _ := lookalike(value); what != "" {
		return Secret{}, errors.New(what)
	}
	secret, err := ParseSecret(value)
	if err != nil {
		return Secret{}, fmt.Errorf("the secret in it %w", err)
	}
	return secret, nil
}

func readAtMost(path string, limit int64) ([]byte, error) {
	f, err := regular.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}
