package card

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

const (
	cloudConfig   = "#cloud-config"
	jinjaHeader   = "## template: jinja"
	byteOrderMark = "\ufeff"
	setupBegins   = "# The setup of an application begins here. Muster replaces it when it prepares this card again.\n"
	setupEnds     = "# The setup of an application ends here.\n"
)

var (
	mergedSetup = regexp.MustCompile(`(?ms)^ *` + strings.TrimSpace(setupBegins) + `\r?\n.*?^ *` +
		strings.TrimSpace(setupEnds) + `\r?(\n|\z)`)
	setupName   = regexp.MustCompile(`--unit=muster-setup --description='Set up (\w+)'`)
	jinjaMark   = regexp.MustCompile(`\{[{%#]`)
	otherFormat = regexp.MustCompile(`(?im)^mime-version:|\A\s*(#!|#include|#part-handler|#cloud-boothook|` +
		`#cloud-config-(archive|jsonp)|` + jinjaHeader + `)`)
	errorLine = regexp.MustCompile(`line \d+`)
)

// applicationIn returns the application that a user-data sets up, or "".
func applicationIn(text string) string {
	if found := setupName.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

// withSetup returns the owner's user-data with the setup of this application, or with none for "". It replaces a setup
// that it has merged before, but never one that the owner has copied there and may have edited.
//
// It edits lines, because a YAML encoder would change the owner's layout. The parser then checks that bootcmd has
// gained one item, and that nothing else has changed its meaning.
func withSetup(text, application string) (string, error) {
	owners := mergedSetup.ReplaceAllString(text, "")
	copied := applicationIn(owners)
	switch {
	case application == "" && owners != text:
		return withoutEmptyBootcmd(owners), nil
	case application == "" || application == copied:
		return owners, nil
	case copied != "":
		return "", fmt.Errorf("it already sets up %s", copied)
	}
	item, err := setupItem(application)
	if err != nil {
		return "", err
	}
	if strings.Contains(owners, "\r") && !strings.Contains(owners, "\n") {
		return "", errors.New("it has the line ends of an old Mac (CR), and needs LF or CRLF")
	}
	newline := "\n"
	if strings.Contains(owners, "\r\n") {
		newline = "\r\n"
	}
	// cloud-init ignores a file that begins with a byte order mark.
	owners = strings.TrimPrefix(owners, byteOrderMark)
	if strings.TrimSpace(owners) == "" {
		owners = cloudConfig + newline
	}
	if !strings.HasSuffix(owners, "\n") {
		owners += newline
	}
	if err := checkTemplate(owners, item); err != nil {
		return "", err
	}
	want, err := parseCloudConfig(owners)
	if err != nil {
		return "", err
	}
	commands, isList := want["bootcmd"].([]any)
	if !isList && want["bootcmd"] != nil {
		return "", errors.New("its bootcmd is not a list")
	}
	var added []any
	if err := yaml.Unmarshal([]byte(item), &added); err != nil {
		return "", err
	}
	want["bootcmd"] = append(added, commands...)

	merged, err := withFirstBootcmd(owners, setupBegins+item+setupEnds, newline)
	if err != nil {
		return "", err
	}
	if got, err := parseCloudConfig(merged); err != nil || !reflect.DeepEqual(got, want) {
		return "", errors.New("its layout is too unusual to add an item to bootcmd safely")
	}
	return merged, nil
}

// isTemplate reports whether cloud-init passes a user-data through jinja before it reads it.
func isTemplate(text string) bool {
	first, _, _ := strings.Cut(text, "\n")
	return strings.EqualFold(strings.TrimRight(first, " \t\r"), jinjaHeader)
}

// checkTemplate refuses a template in which jinja might change the item, or leave it out.
func checkTemplate(text, item string) error {
	if !isTemplate(text) {
		return nil
	}
	if mark := jinjaMark.FindString(item); mark != "" {
		return fmt.Errorf("it is a jinja template, and jinja would misread the %q in the setup's script. Remove the "+
			"line %q, and write out the values that it fills in", mark, jinjaHeader)
	}
	if strings.Contains(text, "{%") || strings.Contains(text, "{#") {
		return errors.New(`it is a jinja template with "{%" or "{#", which might leave the setup out`)
	}
	return nil
}

// isCloudConfig follows cloud-init, which looks only at how the text begins, and takes the longest match.
func isCloudConfig(text string) bool {
	if isTemplate(text) {
		_, text, _ = strings.Cut(text, "\n")
	}
	rest, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(text)), cloudConfig)
	return ok && !strings.HasPrefix(rest, "-archive") && !strings.HasPrefix(rest, "-jsonp")
}

// parseCloudConfig returns the keys of a user-data. Its errors quote nothing, because the file may hold passwords.
func parseCloudConfig(text string) (map[string]any, error) {
	if isUTF16(text) {
		return nil, errors.New("it is saved as UTF-16 instead of UTF-8, so its first line is not " + cloudConfig)
	}
	if !isCloudConfig(text) {
		return nil, errors.New("its first line is not " + cloudConfig)
	}
	var keys map[string]any
	decoder := yaml.NewDecoder(strings.NewReader(text))
	if err := decoder.Decode(&keys); err != nil && !errors.Is(err, io.EOF) {
		if isTemplate(text) {
			return nil, errors.New(`it is a jinja template that is not valid YAML as it stands. Put quotes around ` +
				`each value that begins with "{{"`)
		}
		if line := errorLine.FindString(err.Error()); line != "" {
			return nil, errors.New("it is not a valid YAML mapping, see " + line)
		}
		return nil, errors.New("it is not a valid YAML mapping")
	}
	if err := decoder.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errors.New("it has more than one YAML document")
	}
	if keys == nil {
		keys = map[string]any{}
	}
	return keys, nil
}

func isUTF16(text string) bool {
	return strings.HasPrefix(text, "\xff\xfe") || strings.HasPrefix(text, "\xfe\xff")
}

// whyIgnored returns why cloud-init would take nothing from a user-data, or "". Its other formats are not checked.
func whyIgnored(text string) string {
	const gzipped = "\x1f\x8b"
	switch {
	case strings.HasPrefix(text, byteOrderMark):
		return "it begins with a byte order mark"
	case strings.TrimSpace(text) == "", strings.HasPrefix(text, gzipped), otherFormat.MatchString(text):
		return ""
	}
	if _, err := parseCloudConfig(text); err != nil {
		return err.Error()
	}
	return ""
}

// findBootcmd returns nil if the text has no such key.
func findBootcmd(text string) (key, value *yaml.Node) {
	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) != nil || len(document.Content) == 0 {
		return nil, nil
	}
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		// YAML also counts a few rare characters as line ends.
		if len(pair) == 2 && pair[0].Value == "bootcmd" && pair[0].Line <= strings.Count(text, "\n") {
			return pair[0], pair[1]
		}
	}
	return nil, nil
}

// withFirstBootcmd puts an item before the owner's commands, one of which might end the script that they all share.
func withFirstBootcmd(text, item, newline string) (string, error) {
	lines := slices.Collect(strings.Lines(text))
	endLines := strings.NewReplacer("\n", newline).Replace
	key, list := findBootcmd(text)
	switch {
	case key == nil:
		return text + endLines("bootcmd:\n"+indented(item, "  ")), nil
	case list.Kind == yaml.SequenceNode && list.Style&yaml.FlowStyle == 0:
		lines[key.Line-1] += endLines(indented(item, strings.Repeat(" ", list.Column-1)))
	case list.Kind == yaml.ScalarNode && list.Value == "":
		lines[key.Line-1] += endLines(indented(item, "  "))
	default: // a list in brackets cannot hold a text of several lines
		for _, command := range list.Content {
			line, err := yaml.Marshal([]*yaml.Node{command})
			if err != nil {
				return "", err
			}
			item += string(line)
		}
		lines[key.Line-1] = endLines(strings.TrimSpace("bootcmd: "+list.LineComment) + "\n" + indented(item, "  "))
	}
	return strings.Join(lines, ""), nil
}

// withoutEmptyBootcmd removes a bootcmd without items, which cloud-init would report as an error.
func withoutEmptyBootcmd(text string) string {
	key, list := findBootcmd(text)
	if key == nil || list.Kind != yaml.ScalarNode {
		return text
	}
	return strings.Join(slices.Delete(slices.Collect(strings.Lines(text)), key.Line-1, key.Line), "")
}

// disablesVendorData reports whether cloud-init would skip Muster's hook because of this user-data.
func disablesVendorData(text string) bool {
	keys, _ := parseCloudConfig(text) // cloud-init takes no setting from a file that it cannot parse
	options, _ := keys["vendor_data"].(map[string]any)
	enabled, isSet := options["enabled"]
	return isSet && !slices.Contains([]string{"true", "1", "on", "yes"}, strings.ToLower(fmt.Sprint(enabled)))
}

// chosenHostname returns the host name that a user-data sets, unless it is the default of an image.
func chosenHostname(text string) string {
	keys, _ := parseCloudConfig(text)
	for _, key := range []string{"hostname", "fqdn"} {
		if name, _ := keys[key].(string); name != "" && name != "raspberrypi" && name != "ubuntu" {
			return name
		}
	}
	return ""
}
