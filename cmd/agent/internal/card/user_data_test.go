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
