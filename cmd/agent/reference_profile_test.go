package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/profiles"
)

// aboutProfiles are the paragraphs with which both references begin.
var aboutProfiles = []string{
	"The profile says which fleet a board belongs to and how that fleet runs. It is the same file on every board. " +
		"Anyone who can read it has full access to the fleet, so keep your copy at mode 0600. On a board it is " +
		"`/etc/muster/profile.yaml`, owned by root and the group `_muster`, at mode 0640.",
	"`agent init` writes a profile with a fresh secret, and `agent profile check FILE` lists all errors in one. " +
		"`agent card`, `agent install` and `agent join` put it on a board. A profile on the boot partition, `/boot/firmware/muster.yaml` " +
		"or `/boot/muster.yaml`, is checked and installed at boot. Its secret is then removed from that partition.",
	"The file is YAML in UTF-8, or in UTF-16 with a byte order mark, without anchors, aliases or tags. Its size " +
		"limit is 64 KiB (65,536 bytes). Comments may be in any encoding. Curly quotes and invisible characters such " +
		"as a no-break space are errors, except in a comment or in an absolute path that is in straight quotes.",
	"Unknown keys, values of the wrong type and values out of range are errors. An unknown key may belong to a newer " +
		"version. So that older versions accept their output, `agent profile new` and " +
		"`agent profile show --join-only` write defaults as comments.",
	"A board that is already in a fleet ignores unknown keys, warns and keeps running. If its profile is missing, " +
		"unreadable or invalid, has a misspelt key or belongs to another fleet, the board uses the last profile that " +
		"worked. That copy is `/var/lib/muster/profile.json`, at mode 0600. It holds the secret, even with " +
		"`secret_file`, until the board leaves its fleet.",
}

// aboutSpellings follows the example.
var aboutSpellings = []string{
	"Booleans: `true`, `yes`, `on` or `1`, and their opposites. Numbers: `10000`, `\"10000\"` or `10,000`. " +
		"Durations: `24h`, `1d`, `1.5 hours`, `1h 30m` or `daily`, and `never` or `off` for `0`. Sizes: `2GiB`, " +
		"`2 GiB`, `1.5Gi`, or the number of bytes. Units and words may be in either case. Flags take the same spellings.",
	"Lists: `[a, b]`, a line `- a` for each item, `a, b`, or a single item. A pattern that begins with `*` needs " +
		"quotes, as does `\"[::1]:7980\"`. An address to listen on: `127.0.0.1:7980`, `localhost`, or `:7980` for " +
		"all interfaces. A network: `10.0.0.0/24`, `10.0.0.7/24` or `10.0.0.0/255.255.255.0`.",
	"An ambiguous value is an error: `2GB` (powers of 1000 or 1024), `10M` (minutes or months), `1.500` (a " +
		"fraction or thousands), `010` (octal or decimal), and a duration without a unit.",
	"Changing only the spelling of a value does not cause a restart.",
	"`agent profile check` also finds valid settings that cannot work: `backup.to` in a home directory, a seed with " +
		"the port of etcd or of the dashboard, and `etcd.max_request_size` above the quota. It warns of settings that " +
		"need an unusual setup, such as a port below 1024. `agent join` warns of both kinds and continues. " +
		"`agent profile apply` refuses a new setting that cannot work.",
}

const exampleProfile = `cluster: lab
secret: "mst1-…"
boards: 4
voters: 3
discovery:
  seeds: [10.0.0.211, lab.example]
`

func TestReferenceOfTheProfile(t *testing.T) {
	for _, k := range profiles.Keys() {
		if k.Type == "" || k.Default == "" || k.Accepted == "" || k.Help == "" {
			t.Errorf("profiles/schema.go describes a key only in part: %+v", k)
		}
	}
	clitest.Generated(t, "../../docs/reference/profile.md", profileMarkdown())
	clitest.Generated(t, "../../packaging/man/muster.yaml.5", profileManual())
}

func fullName(k profiles.Key) string { return strings.TrimPrefix(k.Section+"."+k.Name, ".") }

func acceptedValues(k profiles.Key) string {
	if k.Type == "list" {
		return "for each item, " + k.Accepted
	}
	return k.Accepted
}

func defaultSentence(k profiles.Key) string {
	if rest, ok := strings.CutPrefix(k.Default, "required"); ok {
		return "Required" + rest + "."
	}
	return "Default: " + k.Default + "."
}

func profileMarkdown() string {
	var p referencePage
	p.line("# Profile reference\n")
	p.paragraph("Generated from `profiles/schema.go` by `go test ./cmd/agent -update`. Do not edit.")
	for _, text := range aboutProfiles {
		p.paragraph(text)
	}
	p.line("```yaml\n%s```\n", exampleProfile)
	p.line("## Spellings\n")
	for _, text := range aboutSpellings {
		p.paragraph(text)
	}
	p.line("## All keys\n")
	p.paragraph("A dot stands for nesting: `etcd.quota` is the key `quota` in the section `etcd`.")
	p.line("| key | type | default |\n|---|---|---|")
	for _, k := range profiles.Keys() {
		p.line("| [`%s`](#%s) | %s | %s |", fullName(k), k.Section+k.Name, k.Type, k.Default)
	}
	p.line("\n## Top level\n")
	section := ""
	for _, k := range profiles.Keys() {
		if k.Section != section {
			section = k.Section
			p.line("## Section `%s`\n", section)
		}
		p.line("### `%s`\n", fullName(k))
		p.paragraph(k.Help)
		// The quotes stay: YAML needs them.
		accepted := regexp.MustCompile(`\{\w+: [^}]*\}|"[^"]*"|\S*\*`).ReplaceAllString(acceptedValues(k), "`$0`")
		p.paragraph("Accepted: " + accepted + ". " + defaultSentence(k))
	}
	return p.text()
}

func profileManual() string {
	var p referencePage
	escape := strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`)
	literal := regexp.MustCompile("`([^`]*)`")
	text := func(s string) { p.line("%s", literal.ReplaceAllString(fill(escape.Replace(s)), `\fB$1\fP`)) }
	p.line(`.\" Generated from profiles/schema.go by "go test ./cmd/agent -update"; do not edit.
.TH MUSTER.YAML 5 "" "Muster" "Muster"
.SH NAME
muster.yaml \- profile of a fleet of boards that form one etcd cluster
.SH SYNOPSIS
.I /etc/muster/profile.yaml
.br
.I /boot/firmware/muster.yaml
.br
.I /boot/muster.yaml
.SH DESCRIPTION`)
	paragraphs := func(all []string) {
		for i, paragraph := range all {
			if i > 0 {
				p.line(".PP")
			}
			text(paragraph)
		}
	}
	paragraphs(aboutProfiles)
	p.line(".SH SPELLINGS")
	paragraphs(aboutSpellings)
	p.line(".SH KEYS")
	section := ""
	for _, k := range profiles.Keys() {
		if k.Section != section {
			section = k.Section
			p.line(".SS %s", section)
		}
		p.line(".TP\n.BI %s: \" %s\"", k.Name, k.Type)
		text(k.Help)
		p.line(".IP")
		text(fmt.Sprintf("Accepted: %s. %s", acceptedValues(k), defaultSentence(k)))
	}
	p.line(`.SH FILES
.I /usr/share/doc/muster/examples/profile.yaml
has a comment on every key.
.SH EXAMPLE
.nf
%s.fi
.SH SEE ALSO
.BR agent (8),
.BR agent\-join (8),
.BR agent\-profile (8)`, escape.Replace(exampleProfile))
	return p.text()
}
