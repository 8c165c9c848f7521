package card

import (
	"errors"
	"regexp"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/hostname"
	"muster/internal/problem"
)

const (
	cloudConfig   = "#cloud-config"
	jinjaHeader   = "## template: jinja"
	byteOrderMark = "\ufeff"
)

var (
	// cloud-init tells the formats apart by how they begin, except for one of several parts.
	otherFormat = regexp.MustCompile(`(?i)\A\s*(#!|#include|#part-handler|#cloud-boothook|` +
		`#cloud-config-(archive|jsonp)|` + jinjaHeader + `)`)
	cloudConfigFormat = regexp.MustCompile(`(?i)\A\s*` + cloudConfig)
	multipartFormat   = regexp.MustCompile(`(?im)^mime-version:`)
	plainTemplate     = regexp.MustCompile(`(?i)\A` + jinjaHeader + `\s*\n` + cloudConfig + `\s`)
	jinjaSyntax       = regexp.MustCompile(`\{[{%#]`)
	notAComment       = regexp.MustCompile(`(?m)^\s*[^#\s]`)
	// A key at the left margin, with the lines that belong to it.
	topLevelKey = regexp.MustCompile(`(?m)^\w+:.*(\n([ #\r].*|- .*|$))*`)
)

func isUTF16(text string) bool {
	return strings.HasPrefix(text, "\xff\xfe") || strings.HasPrefix(text, "\xfe\xff")
}

// whyDropped returns why cloud-init would take nothing from a user-data, or nil. Only a plain cloud-config is parsed.
func whyDropped(text string) error {
	const gzipped = "\x1f\x8b"
	switch {
	case strings.HasPrefix(text, byteOrderMark):
		return errors.New("it begins with a byte order mark, and must be saved as UTF-8 without one")
	case isUTF16(text):
		return errors.New("it is saved as UTF-16 instead of UTF-8")
	case plainTemplate.MatchString(text) && !jinjaSyntax.MatchString(text): // jinja leaves it as it is
	case strings.HasPrefix(text, gzipped), otherFormat.MatchString(text), !notAComment.MatchString(text):
		return nil
	case cloudConfigFormat.MatchString(text):
	case multipartFormat.MatchString(text):
		return nil
	default:
		return errors.New("its first line is not " + cloudConfig)
	}
	_, err := parseMapping(text)
	return err
}

func (c Card) checkUserData() error {
	if err := whyDropped(c.text(userData)); err != nil {
		return exit.Refuse("cloud-init would ignore the whole user-data at "+c.Dir+", and any login in it, because "+
			err.Error(), problem.CardHasOddUserData.Remedy())
	}
	return nil
}

// settings returns the keys of user-data. Of a template or a file of several parts, these are the keys that are valid
// YAML by themselves.
func (c Card) settings() mapping {
	text := c.text(userData)
	if all, err := parseMapping(text); err == nil {
		return all
	}
	var valid strings.Builder
	for _, key := range topLevelKey.FindAllString(text, -1) {
		if _, err := parse(key); err == nil {
			valid.WriteString(key + "\n")
		}
	}
	root, _ := parse(valid.String()) // nil has no keys
	return mapping{root}
}

// chosenHostname returns the host name that user-data sets, unless it is the default of an image.
func (c Card) chosenHostname() string {
	for _, key := range []string{"hostname", "fqdn"} {
		if name := c.settings().text(key); name != "" && !hostname.IsDefault(name, c.isArmbian()) {
			return name
		}
	}
	return ""
}
