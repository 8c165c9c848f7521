package upgrade

import (
	"context"
	"errors"
	"os/exec"
	"path"
	"regexp"
	"strings"

	"muster/internal/debfile"
)

// origin is the Origin and Label of the repository that packaging/repo.sh makes.
const origin = "Muster"

// unattendedPattern returns the pattern that lets unattended-upgrades take Muster's packages, or "".
func unattendedPattern(ctx context.Context) (string, error) {
	config, err := output(ctx, "apt-config", "dump")
	if errors.Is(err, exec.ErrNotFound) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	pattern := allowingPattern(config)
	if pattern == "" || strings.Contains(pattern, origin) {
		return pattern, nil
	}
	// A wide pattern matters only if a repository offers the package.
	offers, err := output(ctx, "apt-cache", "madison", debfile.Name)
	if err != nil || strings.TrimSpace(offers) == "" {
		return "", err
	}
	return pattern, nil
}

// allowingPattern reads the output of `apt-config dump`. It prefers a pattern that names Muster.
func allowingPattern(config string) (found string) {
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if value = strings.TrimSuffix(strings.TrimPrefix(value, `"`), `";`); value == "" {
			continue
		}
		allows := false
		switch strings.ToLower(key) {
		case "apt::periodic::unattended-upgrade":
			if value == "0" {
				return ""
			}
		case "unattended-upgrade::package-blacklist::":
			if listed, _ := regexp.MatchString("^(?:"+value+")", debfile.Name); listed {
				return ""
			}
		case "unattended-upgrade::allowed-origins::":
			name, _, _ := strings.Cut(strings.Replace(value, " ", ":", 1), ":")
			allows = mayMatch("origin=" + name)
		case "unattended-upgrade::origins-pattern::":
			allows = mayMatch(value)
		}
		if allows && !strings.Contains(found, origin) {
			found = value
		}
	}
	return found
}

// mayMatch reports whether a pattern can match Muster's repository, whose site and suite are the owner's choice.
func mayMatch(pattern string) bool {
	for term := range strings.SplitSeq(pattern, ",") {
		switch key, value, _ := strings.Cut(strings.TrimSpace(term), "="); key {
		case "o", "origin", "l", "label":
			if matches, _ := path.Match(value, origin); !matches {
				return false
			}
		}
	}
	return true
}
