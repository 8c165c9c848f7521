package profiles

import (
	"strings"
	"testing"
	"unicode/utf16"

	"muster/internal/settings"
)

func TestEdit(t *testing.T) {
	const history, every = "etcd.history: 2h", "backup.every: 1h"
	for name, c := range map[string]struct{ text, set, want string }{
		"a value":          {"etcd:\n  history:   3h  # why\n", history, "etcd:\n  history:   2h  # why\n"},
		"the same meaning": {"etcd:\n  history: 120 min\n", history, "etcd:\n  history: 120 min\n"},
		"a quoted key":     {"\"etcd\":\n  'history': '3h'\n", history, "\"etcd\":\n  'history': 2h\n"},
		"a # in quotes": {"backup:\n  to: \"/mnt/a #1\" # it's new\n", `backup.to: "/mnt/b"`,
			"backup:\n  to: \"/mnt/b\" # it's new\n"},
		"a commented key": {"etcd:\n  #history: 1h # why\n  tls: true\n", history,
			"etcd:\n  history: 2h # why\n  tls: true\n"},
		"commented by an editor": {"etcd:\n    tls: true\n#     history: 1h\n", history,
			"etcd:\n    tls: true\n    history: 2h\n"},
		"a commented section": {"#backup:\n    # How often.\n    #every: 6h\n    #keepers: 2\n", every,
			"backup:\n    # How often.\n    every: 1h\n    #keepers: 2\n"},
		"a section commented by an editor": {"# backup:\n#   every: 6h\n", every, "backup:\n  every: 1h\n"},
		"a key beside its comment": {"etcd:\n  #history: 1h\n  history: 3h\n", history,
			"etcd:\n  #history: 1h\n  history: 2h\n"},
		"a sentence": {"etcd:\n  # history: ask Kim first\n", history,
			"etcd:\n  history: 2h\n  # history: ask Kim first\n"},
		"a comment of another section": {"etcd:\n#heal:\n  #history: 1h\n", history,
			"etcd:\n  history: 2h\n#heal:\n  #history: 1h\n"},
		"a comment within a list": {"etcd:\n  names:\n  #history: 1h\n  - a\n", history,
			"etcd:\n  names:\n  #history: 1h\n  - a\n  history: 2h\n"},
		"a new key": {"etcd:\n   tls: true\n\n# Size.\nboards: 3\n", history,
			"etcd:\n   tls: true\n   history: 2h\n\n# Size.\nboards: 3\n"},
		"a new section":    {"# The end.", every, "# The end.\nbackup:\n  every: 1h\n"},
		"an end marker":    {"...\n", every, "backup:\n  every: 1h\n...\n"},
		"an empty section": {"backup: {} # none\n", every, "backup: # none\n  every: 1h\n"},
		"a section in braces": {"etcd: {tls: true, history: 3h} # x\n", history + "\netcd.quota: 1GiB",
			"etcd: {tls: true, history: 2h, quota: 1GiB} # x\n"},
		"a list on several lines": {"never_vote:\n- a # Wi-Fi\n# - b\n- c\nboards: 3\n", `never_vote: ["d"]`,
			"never_vote: [\"d\"]\n# Wi-Fi\n# - b\nboards: 3\n"},
		"a list in brackets": {"never_vote: [\n  a,\n]\n", `never_vote: ["d"]`, "never_vote: [\"d\"]\n"},
		"zones": {"zones:\n  voters: [a]\n", "voters: 1\n" + `zones: {"b": ["c"]}`,
			"zones: {\"b\": [\"c\"]}\nboards: 3\nvoters: 1\n"},
		"a default": {"backup:\n  every: 1h # why\n", "backup.every: 6h", "#backup:\n  #every: 6h # why\n"},
		"a default beside a value": {"backup:\n  every: 1h\n  keepers: 1\n", "backup.every: 6h",
			"backup:\n  #every: 6h\n  keepers: 1\n"},
		"a default and a value": {"backup:\n  every: 1h\n", "backup.every: 6h\nbackup.keepers: 1",
			"backup:\n  keepers: 1\n  #every: 6h\n"},
		"voters that followed boards":     {"boards: 1\n", "boards: 3", "boards: 3\nvoters: 1\n"},
		"boards that followed voters":     {"", "voters: 1", "boards: 3\nvoters: 1\n"},
		"boards that are named, and stay": {"voters: 5\n", "voters: 3\nboards: 5", "voters: 3\nboards: 5\n"},
		"boards that follow voters":       {"", "voters: 5", "voters: 5\n"},
	} {
		for way, save := range waysToSave() {
			const head = "# Café\ncluster: lab\n"
			got, err := Edit(save(head+c.text), settings.Parse(c.set))
			want := save(head + c.want)
			if c.want != c.text {
				want = decoded(want) // a file that changes is saved without its byte order mark
			}
			if err != nil || string(got) != string(want) {
				t.Errorf("%s, %s: %v\n%q, want\n%q", name, way, err, got, want)
			}
		}
	}
}

func waysToSave() map[string]func(string) []byte {
	windows := func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }
	return map[string]func(string) []byte{
		"UTF-8":   func(text string) []byte { return []byte(text) },
		"Notepad": func(text string) []byte { return []byte(windows(text)) },
		"CR":      func(text string) []byte { return []byte(strings.ReplaceAll(text, "\n", "\r")) },
		"Latin-1": func(text string) []byte { return []byte(strings.ReplaceAll(text, "é", "\xe9")) },
		"PowerShell": func(text string) (saved []byte) {
			for _, unit := range utf16.Encode([]rune(windows(text))) {
				saved = append(saved, byte(unit), byte(unit>>8))
			}
			return saved
		},
	}
}

func TestEdit_Refuses(t *testing.T) {
	for text, want := range map[string]string{
		"cluster: lab\nboards: 3\n":          "would not be valid with the new values (voters: 5 is more than",
		"cluster: lab\nbords: 3\n":           "it is not valid (bords: unknown key",
		`{"cluster": "lab", "boards": 5}`:    "layout",
		"{\n  cluster: lab,\n  boards: 5\n}": "layout",
	} {
		if got, err := Edit([]byte(text), settings.Values{"voters": "5"}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

// A new profile has a line for each key, and restoring the default leaves no trace.
func TestEdit_NewProfile(t *testing.T) {
	text, err := New(NewOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, set := range []string{"etcd.history: 2h", `backup.to: "/mnt/a"`, `never_vote: ["a"]`, "reboot.when: required",
		`zones: {"a": ["b"]}`, "rollout.timeout: 1m", "discovery.mdns: false", `rollout.checks: ["http://127.0.0.1/"]`} {
		values := settings.Parse(set)
		edited, err := Edit(text, values)
		if err != nil || strings.Count(string(edited), "\n") != strings.Count(string(text), "\n") {
			t.Fatalf("%s: %v\n%s", set, err, edited)
		}
		key := values.Keys()[0]
		if back, err := Edit(edited, settings.Values{key: defaultSettings()[key]}); string(back) != string(text) {
			t.Errorf("%s, and back: %v\n%s", set, err, back)
		}
	}
}
