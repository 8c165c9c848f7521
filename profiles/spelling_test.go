package profiles_test

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"muster/profiles"
)

func installed(t *testing.T, text string) []byte {
	t.Helper()
	stored, err := profiles.ForInstall("p.yaml", []byte(text))
	if err != nil {
		t.Fatalf("install\n%s\n%v", text, err)
	}
	return stored
}

// setting is a profile that sets one key, such as "etcd.quota".
func setting(key, value string) string {
	return head + strings.Replace(key, ".", ":\n  ", 1) + ": " + value + " # mine\n"
}

// Each spelling means what the strict one means.
func TestSpellings(t *testing.T) {
	for _, c := range []struct{ key, strict, others string }{
		{"backup.every", "24h", "1d|1 day|24 h|24H|24 Hours|daily|P1D|PT24H|'1d'|1440 min"},
		{"backup.every", "1h30m", "1h 30m|1,5 h|1.5 hours|1 hour and 30 minutes|1H30M|90 min."},
		{"etcd.history", "168h", "1w|7 days|weekly"},
		{"heal.replace_after", "0", "never|off|No|0d"},
		{"rollout.healthy_for", "auto", "Auto|' auto '"},
		{"etcd.quota", "2GiB", "2 GiB|2gib|2Gi|2048 MiB|2147483648|2,147,483,648|2 147 483 648 bytes|2.0GiB|\"2 GiB\""},
		{"etcd.quota", "1536MiB", "1.5GiB|1,5 GiB"},
		{"etcd.quota", "128MiB", "0.125GiB"},
		{"storage.endurance", "1200TB", "1200 TB|1200tbw|1.2 PB|1200000GB"},
		{"storage.endurance", "0", "none|0 TB"},
		{"discovery.mdns", "false", "no|No|OFF|n|0|False|'false'|\"no\"|disabled"},
		{"accept_data_loss", "true", "yes|on|Y|1|TRUE|'true'"},
		{"boards", "4", "'4'|\"4\"|+4|4.0|04|' 4'"},
		{"etcd.max_txn_ops", "10000", "10,000|10_000|10 000"},
		{"etcd.client_port", "12379", "'12379'"},
		{"founding", "never", "Never|NEVER"},
		{"discovery.seeds", `["10.0.0.1"]`, "10.0.0.1|'10.0.0.1'|10.0.0.1,|10.0.0.1/24|[10.0.0.1/24]|[' 10.0.0.1']"},
		{"discovery.seeds", `["10.0.0.1", "pi.lan:7946"]`,
			"10.0.0.1, pi.lan:7946|10.0.0.1 pi.lan:7946|10.0.0.1;pi.lan:7946|['10.0.0.1,pi.lan:7946']"},
		{"discovery.seeds", "[]", "~|null|''"},
		{"never_vote", `["pi-7", "nvme-*"]`, "pi-7, nvme-*"},
		{"etcd.names", `["fd00::1"]`, "'[fd00::1]'|fd00::1"},
		{"network.cidr", `"10.0.0.0/24"`, "10.0.0.7/24|10.0.0.0/255.255.255.0|10.0.0.0 / 24|10.0.0.*"},
		{"page.listen", `"127.0.0.1:7980"`, "localhost:7980|localhost|127.0.0.1|http://127.0.0.1:7980/"},
		{"page.listen", `"0.0.0.0:8080"`, ":8080|'*:8080'"},
		{"etcd.local_endpoint", `"[::1]:2379"`, "'[::1]'"},
		{"etcd.local_endpoint", "off", "OFF|false|no|none"},
		{"backup.to", `""`, "none|off"},
	} {
		want := setting(c.key, c.strict)
		for other := range strings.SplitSeq(c.others, "|") {
			text := setting(c.key, other)
			if got := parse(t, text); !reflect.DeepEqual(got, parse(t, want)) {
				t.Errorf("%s: %s is not %s:\n%s", c.key, other, c.strict, got.YAML(false))
			}
		}
	}
}

// typedProfile was saved by a Windows editor.
const typedProfile = "\ufeff# K\xfcche\r\ncluster: lab\r\nsecret: " + fixed + "\r\n\r\nnever_vote:\r\n# - pi-7\r\n" +
	"network: ~\r\netcd: {tls: yes, quota: 1 GiB} # \x00\r\n---\r\n"

func TestInstalledProfileKeepsCommentsAndLayout(t *testing.T) {
	const want = "# K\ufffdche\ncluster: lab\nsecret: " + fixed + "\n\nnever_vote:\n# - pi-7\n" +
		"network: ~\netcd: {tls: yes, quota: 1 GiB} # \ufffd\n---\n"
	if got := string(installed(t, typedProfile)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestCurlyQuotesAreNoPartOfAValue(t *testing.T) {
	for text, want := range map[string]string{
		"cluster: “lab”\nsecret: " + fixed:                        ":1: contains the curly quote “",
		"“cluster”: lab\nsecret: " + fixed:                        ":1: contains the curly quote “",
		"cluster: lab\nsecret: „" + fixed + "“":                   ":2: contains the curly quote „",
		"cluster: lab\nsecret: \"" + fixed + "”\nboards: 4\n":     ":2: contains the curly quote ”",
		"cluster: lab\nsecret_file: “/etc/secret”":                ":2: contains the curly quote “",
		setting("never_vote", "\n- a\n- ‘b’"):                     ":5: contains the curly quote ‘",
		setting("zones", "{«left»: [a]}"):                         ":3: contains the curly quote «",
		setting("backup.to", "/mnt/stick”"):                       ":4: contains the curly quote ”",
		setting("backup.to", `"“/mnt/stick”"`):                    ":4: contains the curly quote “",
		setting("alert.ping", "“https://example.org/token”"):      ":4: contains the curly quote “",
		setting("rollout.checks", `["http://localhost/health”"]`): ":4: contains the curly quote ”",
		setting("backup.to", "/mnt/stick\u200b"):                  ":4: contains the invisible character U+200B",
		"cluster:\u00a0lab\nsecret: " + fixed:                     ":1: contains the invisible character U+00A0",
	} {
		_, err := profiles.Parse("p.yaml", []byte(text))
		if err == nil || !strings.HasPrefix(err.Error(), "p.yaml"+want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v; want only %q", text, err, want)
		}
	}
	const dir = "/media/Kim’s\u00a0stick"
	if p := parse(t, setting("backup.to", `"`+dir+`"`)); p.Backup.To != dir {
		t.Errorf("backup.to in straight quotes is %q", p.Backup.To)
	}
}

func TestMessageNamesTheCause(t *testing.T) {
	for text, want := range map[string]string{
		setting("etcd.quota", "512 M"): `"512 M" is ambiguous: the unit could be based on 1000 ` +
			"or 1024. Write MiB",
		setting("etcd.quota", "1,536 MiB"):                 "thousands or decimals",
		setting("etcd.quota", "9 gib"):                     `"9 gib" is out of range`,
		setting("etcd.quota", "99999999999 TiB"):           "out of range",
		setting("etcd.max_txn_ops", "1.000"):               "thousands or decimals",
		setting("storage.endurance", "17.5 TB"):            "not a whole number of TB",
		setting("backup.every", "10M"):                     "minutes or months",
		setting("backup.every", "1:30"):                    "hours and minutes, or minutes and seconds",
		setting("backup.every", "1 month"):                 "Use days",
		setting("page.listen", "8080"):                     "a port without an address. Write 127.0.0.1:8080",
		setting("page.listen", "::1:7980"):                 "needs brackets",
		setting("page.listen", "[::1]:7980"):               `:4: an IPv6 address in brackets needs quotes; accepted: "[::1]:7980"`,
		setting("discovery.seeds", "10.0.0.010"):           "octal",
		setting("discovery.seeds", "10.0.0.0/24"):          "is a network",
		setting("discovery.seeds", "1.1.1.300, 1.1.1.301"): `"1.1.1.301"`,
		setting("never_vote", "none"):                      "could be a name or mean an empty list",
		setting("never_vote", "pi 7"):                      "not a valid board name",
		setting("never_vote", "[a, *-wifi]"):               `:3: a pattern that begins with * needs quotes; accepted: "*-wifi"`,
		setting("never_vote", "*"):                         "begins with * needs quotes",
		setting("never_vote", "\n- *.lan"):                 ":4: a pattern that begins with * needs quotes",
		setting("never_vote", "\n  -pi7"):                  ":4: never_vote: a space is missing after the dash",
		setting("backup.to", "/mnt/K\xfcche"):              ":4: is not UTF-8 text: byte 0xfc",
		setting("backup.to", "'/mnt/a #K\xfcche'"):         ":4: is not UTF-8 text: byte 0xfc",
		setting("backup.to", "|-\n    /mnt/a #K\xfcche"):   ":4: backup.to: is not UTF-8 text",
		head + "# a" + strings.Repeat("\x00", 512) + "b\n": "control character U+0000",
		head + "etcd:\n  tls: true\n\n\tquota: 1GiB\n":     ":6: is indented with a tab",
		"```yaml\n" + head + "```\n":                       ":1: is a Markdown code fence",
		head + "boards:4":                                  ":3: a space is missing after the colon",
		head + "etcd:\n  quota:2GiB\n":                     ":4: etcd: a space is missing after the colon",
		head + "etcd:\n  tls: true\n  quota:2GiB\n":        ":5: a space is missing after the colon",
		head + "etcd: {quota:2GiB}\n":                      "a space is missing after the colon",
		"cluster:lab\nsecret:" + fixed:                     ":1: a space is missing after the colon",
		head + "boards = 4\n":                              ":3: the key must be followed by an ASCII colon",
		head + "boards：4\n":                                ":3: the key must be followed by an ASCII colon",
		head + "discovery: {MDNS: true}\n":                 `did you mean "discovery.mdns"?`,
		head + "---\n---\nboards: 4\n":                     ":4: a second YAML document begins",
		`{\rtf1\ansi ` + head:                              "is not valid YAML",
		"\xff\xfe\x00\x00c\x00\x00\x00l\x00\x00\x00":       "UTF-16 with a byte order mark",
		"#\x00\n\x00c\x00l\x00":                            "UTF-16 with a byte order mark",
	} {
		_, err := profiles.Parse("p.yaml", []byte(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), fixed[5:21]) {
			t.Errorf("%q: %v; want %q", text, err, want)
		}
	}
}

func TestSecretFileAsPeopleSaveIt(t *testing.T) {
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + fixed + "\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	file := filepath.Join(t.TempDir(), "secret")
	text := "cluster: lab\nsecret_file: " + file + "\n"
	for _, content := range []string{fixed + "\n", "\ufeff" + fixed + "\r\n", string(wide),
		`"` + fixed + `" ` + "\r\n", "# K\xfcche\nsecret: " + fixed + " # “lab”\n"} {
		writeFile(t, file, content)
		if parse(t, text).Secret.Reveal() != fixed {
			t.Errorf("%q gives another secret", content)
		}
	}
	if got := string(installed(t, text)); got != text {
		t.Errorf("the installed profile does not name the file:\n%s", got)
	}
	writeFile(t, file, "“"+fixed+"”\n")
	if _, err := profiles.Parse("p.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), "curly quote") {
		t.Errorf("a secret in curly quotes: %v", err)
	}
}

func TestSameMeaningIsEqual(t *testing.T) {
	a := parse(t, head+"never_vote: [Pi-2, Pi-1]\ndiscovery: {seeds: [B.lan, 'FD00:0::1', b.lan]}\nbackup: {to: /mnt/x/}\n")
	b := parse(t, head+"never_vote: [pi-1, pi-2]\ndiscovery: {seeds: ['fd00::1', 'b.lan:7946']}\nbackup: {to: /mnt/x}\n")
	if !a.Equal(b) {
		t.Errorf("differ:\n%s\n%s", a.Canonical().YAML(false), b.Canonical().YAML(false))
	}
	for _, list := range []string{"[Pi-2, Pi-1]", "[PI-3, pi-2]", "[a, a]"} {
		p := parse(t, head+"never_vote: "+list+"\n")
		if c := p.Canonical(); c.Preferences() != p.Preferences() || !reflect.DeepEqual(c.Canonical(), c) {
			t.Errorf("%s became %q, which other boards take for another list", list, c.NeverVote)
		}
	}
}

func TestSettingsNeedNoSecret(t *testing.T) {
	for _, secret := range []string{"", "secret: mst1-…(masked)\n", "secret_file: gone\n", "'secret' :\n"} {
		p, err := profiles.ParseSettings("p.yaml", []byte("cluster: lab\n"+secret+"boards: '4'\n---\n"))
		if err != nil || p.Boards != 4 {
			t.Errorf("%q: %v", secret, err)
		}
	}
}

func TestFlaws(t *testing.T) {
	for _, c := range []struct {
		text, want string
		certain    bool
	}{
		{head, "", false},
		{setting("backup.to", "/media/pi/stick"), "", false},
		{head + "discovery: {gossip_port: 7000, seeds: [a, 'b:7000']}\n", "", false},
		{head + "boards: 1\ndiscovery: {mdns: false}\n", "", false},
		{setting("backup.to", "/home/pi/backup"), ":4: backup.to: the service cannot write to", true},
		{setting("backup.to", "/mnt/../root"), "the service cannot write to", true},
		{setting("backup.to", "/mntx"), "ReadWritePaths", false},
		{setting("backup.to", "/tmp/x"), "would be lost", false},
		{setting("discovery.seeds", "[10.0.0.1:2379]"), "uses etcd's port instead of the gossip port 7946", true},
		{setting("discovery.seeds", "a:2380"), "etcd's port", true},
		{setting("discovery.seeds", "a:7980"), "the dashboard's port", true},
		{setting("discovery.seeds", "a:7000"), "other than the gossip port", false},
		{setting("discovery.mdns", "false"), "cannot find each other", false},
		{setting("page.listen", ":443"), "cannot listen on port 443", false},
		{setting("never_vote", "['*']"), "matches every board", false},
		{head + "etcd: {quota: 16MiB, max_request_size: 32MiB}\n", "larger than etcd.quota", true},
		{"cluster: lab\nsecret_file: /home/pi/secret\n", ":2: secret_file: the service cannot read", false},
	} {
		flaws := profiles.Flaws("p.yaml", []byte(c.text))
		if len(flaws) != min(len(c.want), 1) ||
			len(flaws) == 1 && (!strings.Contains(flaws[0].Error(), c.want) || flaws[0].Certain != c.certain) {
			t.Errorf("%s: %v; want %q", c.text, flaws, c.want)
		}
	}
}
