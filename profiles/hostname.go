package profiles

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const (
	idPlaceholder = "{id}"
	// With six digits, one in 800 fleets of 200 boards has two equal names.
	idDigits = 6
)

// ExpandHostname returns a host name with the first digits of a board ID in place of {id}. It fails unless the result
// is a DNS label in lower case, as Kubernetes demands of a node's name.
func ExpandHostname(template, boardID string) (string, error) {
	name := strings.ReplaceAll(template, idPlaceholder, boardID[:min(len(boardID), idDigits)])
	switch {
	case strings.Contains(strings.ToLower(template), secretPrefix):
		return "", errors.New("contains a secret, which must not be in a host name because host names are public")
	case len(name) > 63:
		return "", fmt.Errorf("produces a host name of %d characters, but the limit is 63", len(name))
	// Six digits alone would be read as an IP address.
	case strings.HasPrefix(template, idPlaceholder), !regexp.MustCompile(`^[a-z]([a-z0-9-]*[a-z0-9])?$`).MatchString(name):
		return "", fmt.Errorf("%s must begin with a letter, contain only a-z, 0-9, '-' and {id}, and not end with '-'",
			shown(template))
	}
	return name, nil
}

func setHostname(p *Profile, v scalar) error {
	if v.text != "" {
		if _, err := ExpandHostname(v.text, strings.Repeat("0", idDigits)); err != nil {
			return err
		}
		if !strings.Contains(v.text, idPlaceholder) {
			return fmt.Errorf("%s does not contain {id}, so all boards would get the same name", shown(v.typed))
		}
	}
	p.Hostname = v.text
	return nil
}
