package card

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

const (
	cloudConfig   = "#cloud-config"
	jinjaHeader   = "## template: jinja"
	byteOrderMark = "\ufeff"
)

var (
	otherFormat = regexp.MustCompile(`(?im)^mime-version:|\A\s*(#!|#include|#part-handler|#cloud-boothook|` +
		`#cloud-config-(archive|jsonp)|` + jinjaHeader + `)`)
	errorLine = regexp.MustCompile(`line \d+`)
)

// isTemplate reports whether cloud-init passes a user-data through jinja before it reads it.
func isTemplate(text string) bool {
	first, _, _ := strings.Cut(text, "\n")
	return strings.EqualFold(strings.TrimRight(first, " \t\r"), jinjaHeader)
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
