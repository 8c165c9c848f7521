package card

import (
	"strings"
	"testing"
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

// The verdicts are those of cloud-init, whose parser is PyYAML.
func TestUserDataThatCloudInitDrops(t *testing.T) {
	const head = "#cloud-config\nlocale: false\n"
	for text, want := range map[string]string{
		"---\n" + imagerUserData:       "first line",
		"```\n" + imagerUserData:       "first line",
		byteOrderMark + imagerUserData: "byte order mark",
		"\xff\xfe#\x00c\x00":           "UTF-16",
		"#cloud-config\nhunter2\n":     "line 2 ",

		head + "# caf\xe9\n":                           "line 3 is not UTF-8",
		head + "users:\n\t- hunter2\n":                 "line 4 has a tab",
		head + "a: hunter2\t# comment\nb: c\n":         "line 3 has a tab",
		head + "a:\thunter2\nb: c\n":                   "line 3 has a tab",
		"#cloud-config\na:\thunter2\nb: c\n":           "line 2 has a tab",
		head + "a: 'hunter2'\t\r\nb: c\r\n":            "line 3 has a tab",
		head + "a: one\n  hunter2\ttwo\n":              "line 4 has a tab",
		head + "a: \"\t\"\n\t\nb: c\n":                 "line 4 has a tab",
		head + "a: b\npassword: !hunter2\nc: d\n":      `line 4 has a value that begins with "!"`,
		head + "password: *hunter2\n":                  `line 3 has a value that begins with "*"`,
		head + "runcmd:\n- [test, a, =, hunter2]\n":    `line 4 has a bare "="`,
		head + "runcmd:\n- [cat, <<, hunter2]\n":       `line 4 has a bare "=" or "<<"`,
		head + "a: &hunter2 1\nb: 2\nc: &hunter2 3\n":  "line 5 repeats an anchor",
		head + "hostname: {{ hunter2 }}\n":             "line 3 has a list or a mapping as a key",
		head + "expiredate: 2031-02-30\n":              "line 3 has a date",
		head + "a: \"hunter2\\'s\"\n":                  "line 3 is not valid YAML",
		head + "a:\n  b: 1\n  c: 2\n d: hunter2\ne:\n": "line 6 is not valid YAML",
		head + "<<: hunter2\n":                         "line 3 ",
		head + "---\n":                                 "line 3 begins a second",
		"## template: jinja\n" + head + "a: !hunter2":  "line 4 ",

		imagerUserData:             "",
		head + "a: 1\na: 2\n...\n": "",
		head + "a: \"\t\\\t\\/\" # \t\nb: '\t\\'\nc: |\n  \tx\ty\n":        "",
		head + "a: !!binary eA==\nb: ['=', a=b, '!x', 2031-02-28]\n=: c\n": "",
		head + "a: &x {b: c}\nd: {<<: *x}\ne: {<<: [*x]}\n":                "",
		"\n":                            "",
		"# nothing yet\n":               "",
		"#!/bin/sh\n\techo\n":           "",
		"#include\nfile:///x\n":         "",
		"#cloud-config-archive\n- x\n":  "",
		"A: b\nMIME-Version: 1.0\n":     "",
		"\x1f\x8b\x08":                  "",
		"## template: jinja\n{% x %}\n": "",
		"## template: jinja\n" + head + "hostname: {{ v1.x }}\n": "",
	} {
		c := piOS.with(files{userData: text}).card(t)
		_, err := c.Changes(contents(t, "new"))
		if want == "" && err != nil || want != "" && (causeOf(err) != "card/user-data" ||
			!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

// The board replaces a default name, so the card must not warn that the profile's pattern will not apply.
func TestChosenHostname(t *testing.T) {
	armbian := files{"armbianEnv.txt": "", metaData: ""}
	for _, tc := range []struct {
		image      files
		line, want string
	}{
		{ubuntu, "hostname: ubuntu", ""},
		{ubuntu, "hostname: debian", ""},
		{ubuntu, "fqdn: localhost.localdomain", ""},
		{piOS, "hostname: RaspberryPi", ""},
		{armbian, "hostname: rpi4b", ""},
		{piOS, "hostname: rpi4b", "rpi4b"},
		{piOS, "hostname: raspberrypi2", "raspberrypi2"},
		{piOS, "fqdn: pi.example.org", "pi.example.org"},
	} {
		c := tc.image.with(files{userData: "#cloud-config\n" + tc.line + "\n"}).card(t)
		if got := c.chosenHostname(); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.line, got, tc.want)
		}
	}
}

func TestCardThatWouldNeverInstallMuster(t *testing.T) {
	const disables = "#cloud-config\nruncmd:\n- touch /etc/cloud/cloud-init.disabled\n"
	ready, _ := piOS.prepared(t, contents(t, "new"))
	for name, tc := range map[string]struct {
		change files
		cause  string
	}{
		"on the command line":  {files{cmdlineFile: "root=x resize cloud-init=disabled\n"}, "card/cloud-init-off"},
		"seeded elsewhere":     {files{cmdlineFile: "root=x ds=nocloud;s=file:///seed/\n"}, "card/cloud-init-off"},
		"seeded from here":     {files{cmdlineFile: "root=x ds=nocloud;s=file:///boot/firmware/\n"}, ""},
		"in meta-data":         {files{metaData: "dsmode: disabled\n"}, "card/cloud-init-off"},
		"at an earlier boot":   {files{userData: disables, cmdlineFile: "root=x\n"}, "card/cloud-init-ended"},
		"after the first boot": {files{userData: disables}, ""},
		"in a comment": {files{userData: "#cloud-config\n# touch /etc/cloud/cloud-init.disabled\n",
			cmdlineFile: "root=x\n"}, ""},
		"vendor_data, repeated": {files{userData: "#cloud-config\nvendor_data: {enabled: true}\n" +
			"vendor_data: {enabled: false}\n"}, "card/vendor-data-off"},
		"vendor_data, on again": {files{userData: "#cloud-config\nvendor_data: {enabled: false}\n" +
			"vendor_data: {enabled: true}\n"}, ""},
		"vendor_data, no mapping": {files{userData: "#cloud-config\nvendor_data: false\n"}, "card/vendor-data-off"},
	} {
		if _, err := piOS.with(tc.change).card(t).Changes(contents(t, "new")); causeOf(err) != tc.cause {
			t.Errorf("%s: %v, want %q", name, err, tc.cause)
		}
		story, _ := ready.with(tc.change).with(files{profileFile: "cluster: lab\nsecret_file: /s\n"}).card(t).LastBoot()
		if strings.Contains(story, "would never be installed") != (tc.cause != "") {
			t.Errorf("%s: --check says: %s", name, story)
		}
	}
}
