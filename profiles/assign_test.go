package profiles

import (
	"strings"
	"testing"

	"muster/internal/settings"
)

func TestAssign(t *testing.T) {
	board, err := ParseSettings("", []byte("cluster: lab\nboards: 4\nnetwork: {interface: eth0}\nnever_vote: [x]\n"+
		"discovery: {gossip_port: 7000}\nbackup: {to: /mnt/x, every: 1h}\nzones: {z: [x]}"))
	if err != nil {
		t.Fatal(err)
	}
	for arg, want := range map[string]string{
		"etcd.history=120 minutes":               "2h",
		"etcd.history=\"2h\"":                    "2h",
		`backup.to="/mnt/Kim’s"`:                 `"/mnt/Kim’s"`,
		"etcd.quota= 1024 MiB ":                  "1GiB",
		"etcd.gateway=No":                        "false",
		"backup.every=":                          "6h",
		"backup.every=never":                     "0",
		`backup.to=""`:                           `""`,
		"backup.to=/mnt/a: b #1":                 `"/mnt/a: b #1"`,
		"page.listen=[::1]:80":                   `"[::1]:80"`,
		"never_vote=":                            "[]",
		"never_vote=[]":                          "[]",
		"never_vote=b, a":                        `["a", "b"]`,
		"never_vote=[a,'b']":                     `["a", "b"]`,
		"never_vote=*-wifi":                      `["*-wifi"]`,
		"never_vote=[*-wifi]":                    `["*-wifi"]`,
		"discovery.seeds=a,[fd00::1]":            `["[fd00::1]:7000", "a:7000"]`,
		`rollout.checks=["http://[::1]/?x=1,2"]`: `["http://[::1]/?x=1,2"]`,
		"alert.ping=http://a/?x=1,2":             `"http://a/?x=1,2"`,
		"zones={Left: [a, b]}":                   `{"left": ["a", "b"]}`,
		"rollout.checks=http://[::1]?a=b":        `["http://[::1]?a=b"]`,
	} {
		key, value, _ := strings.Cut(arg, "=")
		p, err := Assign(board.Settings(), settings.Values{key: value})
		if err != nil {
			t.Errorf("%s: %v", arg, err)
		} else if got := p.Settings(); got[key] != want || len(got.Differing(board.Settings())) != 1 {
			t.Errorf("%s: %s, want %s. Changed: %v", arg, got[key], want, got.Differing(board.Settings()))
		}
	}
	for arg, want := range map[string]string{
		"etcd.histroy=2h":                    `did you mean "etcd.history"?`,
		"history=2h":                         `did you mean "etcd.history"?`,
		"heal.history=2h":                    `did you mean "etcd.history"?`,
		"ETCD_HISTORY=2h":                    `did you mean "etcd.history"?`,
		"never-vote=a":                       `did you mean "never_vote"?`,
		"backup=1":                           "accepted: backup.every, backup.keepers",
		"zones.left=a":                       "all zones at once",
		"etcd.history=soon":                  `etcd.history: "soon"`,
		"etcd.history=2h\nvoters: 1":         "etcd.history: ",
		"etcd.history=\"2h\"\nvoters: 1":     "etcd.history: ",
		"backup.to=/mnt/\xff":                "not UTF-8",
		"etcd.history=“2h”":                  "etcd.history: contains the curly quote",
		"rollout.checks=http://[::1]/a”":     "curly quote",
		"never_vote=[&a b]":                  "anchors",
		"voters=5":                           "more than the number of boards (4)",
		"etcd.heartbeat=1s":                  "election",
		"rollout.checks=http://[::1]/?x=1,2": "comma",
		"alert.ping=http://a/1,http://b/2":   "more than one URL",
		"alert.ping=http://a/1;HTTPS://b/2":  "more than one URL",
		"rollout.checks=ftp://a":             "is not an http or https URL",
	} {
		key, value, _ := strings.Cut(arg, "=")
		if _, err := Assign(board.Settings(), settings.Values{key: value}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", arg, err, want)
		}
	}
}

func TestWithShownValue(t *testing.T) {
	got := withShownValue(`"http://a?token=12"… is not "x?y"`, "rollout.checks", "http://a?token=1234")
	if want := `"http://a?..."… is not "x?y"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
