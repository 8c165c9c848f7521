package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/internal/testtier"
)

func TestEachTierFindsItsScenarios(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sample_test.go"), []byte(`package sample
func TestShort(t *testing.T)         { if more { testtier.Long(t) } }
func TestLong(t *testing.T)          { testtier.Long(t); testtier.Timed(t) }
func TestExtended(t *testing.T)      { testtier.Extended(t) }
func TestExtendedTimed(t *testing.T) { testtier.Extended(t); testtier.Timed(t) }
`), 0o644); err != nil {
		t.Fatal(err)
	}
	all, err := findScenarios([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	for _, tier := range []struct {
		name                  string
		long, extended, speed string
		named                 bool
		want                  string
	}{
		{name: "a commit", want: "Short"},
		{name: "a commit, by name", named: true, want: "Short"},
		{name: "a release", long: "1", want: "Short Long"},
		{name: "a release, by name", long: "1", named: true, want: "Short Long Extended ExtendedTimed"},
		{name: "speed", long: "1", speed: "1", want: "Long"},
		{name: "extended", long: "1", extended: "1", want: "Extended ExtendedTimed"},
		{name: "extended speed", long: "1", extended: "1", speed: "1", want: "ExtendedTimed"},
	} {
		t.Setenv(testtier.LongEnv, tier.long)
		t.Setenv(testtier.ExtendedEnv, tier.extended)
		t.Setenv(testtier.SpeedEnv, tier.speed)
		var got []string
		for _, s := range all {
			if s.due(tier.named) {
				got = append(got, strings.TrimPrefix(s.name, "Test"))
			}
		}
		if !slices.Equal(got, strings.Fields(tier.want)) {
			t.Errorf("%s runs %v, want %s", tier.name, got, tier.want)
		}
	}
}
