package card

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

const imagerUserData = `#cloud-config
# Written by the Imager.
manage_etc_hosts: true
users:
- name: pi   # the login
  passwd: "$y$j9T$abc"
runcmd:
  - [ systemctl, enable, --now, ssh ]
`

func bootcmdOf(t *testing.T, text string) []any {
	t.Helper()
	var config struct{ Bootcmd []any }
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		t.Fatal(err)
	}
	return config.Bootcmd
}

func mustUserData(t *testing.T, application string) string {
	t.Helper()
	text, err := applicationUserData(application)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func mustSetUp(t *testing.T, text, application string) string {
	t.Helper()
	merged, err := withSetup(text, application)
	if err != nil {
		t.Fatal(err)
	}
	return merged
}

func TestTemplatesMatchThoseOfARelease(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "made.deb"), "package")
	script := `cd ../../../../packaging && ./applications.sh "$0" && ./card.sh "$0/made.deb" "$0"`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", script, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got, err := vendorDataFor(hashOf("package")); err != nil || got != read(t, filepath.Join(dir, vendorData)) {
		t.Errorf("vendor-data differs from that of card.sh: %v", err)
	}
	for _, application := range []string{"postgresql", "k3s"} {
		want, err := os.ReadFile(filepath.Join(dir, application, userData))
		if err != nil || mustUserData(t, application) != string(want) {
			t.Errorf("the user-data of %s differs from that of applications.sh: %v", application, err)
		}
	}
}

func TestWithSetup(t *testing.T) {
	for name, tc := range map[string]struct {
		text   string
		owners []any  // the commands that follow the setup
		undone string // the text once the setup is removed again; "" if that is the original
	}{
		"the Imager's":     {text: imagerUserData},
		"only comments":    {text: "#cloud-config\n# bootcmd:\n#  - x\n"},
		"from Windows":     {text: strings.ReplaceAll(imagerUserData, "\n", "\r\n")},
		"a document start": {text: "#cloud-config\n---\nlocale: false\n"},
		"a mode line":      {text: "#cloud-config  vim: syntax=yaml\nlocale: false\n"},
		"a nested bootcmd": {text: "#cloud-config\nwrite_files:\n- content: |\n    bootcmd:\n      - x\n"},
		"empty":            {text: "", undone: "#cloud-config\n"},
		"no last line end": {text: "#cloud-config\nlocale: false", undone: "#cloud-config\nlocale: false\n"},
		"byte order mark":  {text: byteOrderMark + imagerUserData, undone: imagerUserData},
		"empty bootcmd": {text: "#cloud-config\nbootcmd:\nlocale: false\n",
			undone: "#cloud-config\nlocale: false\n"},
		"empty brackets": {text: "#cloud-config\nbootcmd: []\n", undone: "#cloud-config\n"},
		"indented list": {
			text:   "#cloud-config\nbootcmd: # mine\n    # first\n    - one\n    - [two, 2]\nlocale: false\n",
			owners: []any{"one", []any{"two", 2}}},
		"flush list":        {text: "#cloud-config\nbootcmd:\n- one\n", owners: []any{"one"}},
		"list from Windows": {text: "#cloud-config\r\nbootcmd:\r\n  - |\r\n    one\r\n", owners: []any{"one\n"}},
		"list in brackets": {text: "#cloud-config\nbootcmd: [echo a >>/b, [two, 'x']] # mine\nlocale: false\n",
			owners: []any{"echo a >>/b", []any{"two", "x"}},
			undone: "#cloud-config\nbootcmd: # mine\n  - echo a >>/b\n  - [two, 'x']\nlocale: false\n"},
	} {
		t.Run(name, func(t *testing.T) {
			text := tc.text
			for _, application := range []string{"postgresql", "k3s"} {
				text = mustSetUp(t, text, application)
				want := append(bootcmdOf(t, mustUserData(t, application)), tc.owners...)
				if !reflect.DeepEqual(bootcmdOf(t, text), want) || !strings.HasPrefix(text, cloudConfig) {
					t.Fatalf("with %s:\n%s", application, text)
				}
				if mustSetUp(t, text, application) != text {
					t.Errorf("a repeat with %s changes the text", application)
				}
				if crlf := strings.Count(text, "\r\n"); crlf != 0 && crlf != strings.Count(text, "\n") {
					t.Error("the line ends are mixed")
				}
			}
			if tc.undone == "" {
				tc.undone = tc.text
			}
			if got := mustSetUp(t, text, ""); got != tc.undone {
				t.Errorf("without the setup: %q, want %q", got, tc.undone)
			}
		})
	}
}

func TestWithSetupRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"#!/bin/sh\necho hunter2\n":                   "first line",
		"## template: jinja\n#!/bin/sh\n":             "first line",
		"\n## template: jinja\n#cloud-config\n":       "first line",
		"#cloud-config-jsonp\n[]\n":                   "first line",
		"#cloud-config-archive\n- x\n":                "first line",
		"\xff\xfe#\x00c\x00":                          "first line",
		"#cloud-config\nhunter2\n":                    "not a valid YAML mapping, see line 2",
		"#cloud-config\nbootcmd: [a]\nbootcmd: [b]\n": "not a valid YAML",
		"#cloud-config\na: 1\n---\nb: 2\n":            "more than one",
		"#cloud-config\nbootcmd: hunter2\n":           "not a list",
		"#cloud-config\nbootcmd: [a,\n  b]\n":         "layout",
		"#cloud-config\n{locale: false}\n":            "layout",
		"#cloud-config\nlocale: false\n...\n":         "layout",
		"#cloud-config\nx: &x [a]\nbootcmd: *x\n":     "layout",
		"#cloud-config\nbootcmd: &x\n- a\nruncmd: *x": "layout",
		mustUserData(t, "postgresql"):                 "already sets up postgresql",
		"#cloud-config\rbootcmd: [a]\r":               "line ends",

		"## template: jinja\n#cloud-config\n# {% if x %}\nbootcmd: [a]\n# {% endif %}\n": "jinja",
		"## template: jinja\n#cloud-config\nhostname: {{ v1.hunter2 }}\n":                "jinja",
	} {
		_, err := withSetup(text, "k3s")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.60q: %v, want %q", text, err, want)
		}
	}
}

func TestWithSetupInATemplate(t *testing.T) {
	const template = "## template: jinja\n#cloud-config\nhostname: pi-{{ v1.instance_id }}\n"
	merged := mustSetUp(t, template, "k3s")
	if !strings.HasPrefix(merged, template) || applicationIn(merged) != "k3s" || mustSetUp(t, merged, "") != template {
		t.Errorf("with k3s:\n%s", merged)
	}
	if _, err := withSetup(template, "postgresql"); err == nil || !strings.Contains(err.Error(), `"{#"`) {
		t.Errorf("with postgresql: %v", err)
	}
}

func TestWhyIgnored(t *testing.T) {
	for text, want := range map[string]string{
		"---\n" + imagerUserData:             "first line",
		"```\n" + imagerUserData:             "first line",
		byteOrderMark + imagerUserData:       "byte order mark",
		"\xff\xfe#\x00c\x00":                 "UTF-16",
		"#cloud-config\nusers:\n\t- hunter2": "line 3",

		imagerUserData:                  "",
		"\n":                            "",
		"#!/bin/sh\n":                   "",
		"#include\nfile:///x\n":         "",
		"#cloud-config-archive\n- x\n":  "",
		"## template: jinja\n{% x %}\n": "",
		"A: b\nMIME-Version: 1.0\n":     "",
		"\x1f\x8b\x08":                  "",
	} {
		got := whyIgnored(text)
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%.40q: %q, want %q", text, got, want)
		}
	}
}

func TestWithSetupKeepsACopiedSetup(t *testing.T) {
	edited := strings.Replace(mustUserData(t, "postgresql"), "scope: main", "scope: mine", 1)
	for _, application := range []string{"", "postgresql"} {
		if mustSetUp(t, edited, application) != edited {
			t.Errorf("%q has changed the owner's copy", application)
		}
	}
}
