package bugreport

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestScrub(t *testing.T) {
	for text, want := range map[string]string{
		"secret: mst1-MARKEDmarked_0-1 here":                    "secret: mst1-(omitted) here",
		"the token MARKED-token opens":                          "the token (omitted) opens",
		"https://10.0.0.1:7980/?token=MARKED and":               "https://10.0.0.1:7980/?(omitted) and",
		"smb://me:MAR/K@ED@nas/backups":                         "smb://(omitted)@nas/backups",
		"mount -o password=MARKED failed":                       "mount -o password=(omitted) failed",
		`put:<key:"MAR\"KED" value_size:5>`:                     "put:<key:(omitted) value_size:5>",
		"a -----BEGIN EC PRIVATE KEY-----\nMARKED":              "a (omitted)",
		"`agent cert revoke 'MAR`K '\\''ED'` again":             "`agent cert revoke (omitted)` again",
		"cert\n  revoke\n  MARKED and":                          "cert\n  revoke\n  (omitted) and",
		"pi-1=https://10.0.0.1:2380,pi-2=https://10.0.0.2:2380": "",
		"node 8f3a@10.0.0.1:7946 has another secret":            "",
	} {
		if want == "" {
			want = text
		}
		if got := Scrub(text, "MARKED-token", ""); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
		var got []string
		document, _ := json.Marshal([]string{text, "next"})
		if err := json.Unmarshal(ScrubJSON(document, "MARKED-token"), &got); err != nil || got[0] != want || got[1] != "next" {
			t.Errorf("%q in JSON: got %q, %v", text, got, err)
		}
	}
}

func TestLogKeepsNoUserData(t *testing.T) {
	for line, kept := range map[string]string{
		`{"from":"etcd","took":"1s","request":"put:<key:\"MARKED\">","message":"apply request took too long"}`: `"took":"1s"`,
		`{"from":"etcd","from":"8f3a","new-field":"MARKED","revision":7}`:                                      `"revision":7`,
		`{"from":"etcd","steps":["MARKED"],"detail":{"k":"MARKED"},"local-member-id":"8f3a"}`:                  "8f3a",
		`{"from":"etcd","error":"bad range \"MARKED\" of value:\"https://MARKED\""}`:                           "bad range",
		`{"from":"etcd","error":"Get \"https://10.0.0.1:2380/version\": refused"}`:                             "10.0.0.1",
		`{"from":"etcd","stack":"` + strings.Repeat(`mvcc.put kv.go:7\n`, 200) + `","panic":"MARKED"}`:         "kv.go:7",
		`{"hint":"run \"agent join\"","why":"` + strings.Repeat("MARKED", maxField) + `"}`:                     "agent join",
	} {
		var l Log
		fmt.Fprintln(&l, "MARKED is no JSON")
		fmt.Fprintln(&l, line)
		got := l.Lines()
		if len(got) != 1 || strings.Contains(string(got[0]), "MARKED") || !strings.Contains(string(got[0]), kept) {
			t.Errorf("%.200s: got %.300s", line, got)
		}
	}
}

func TestLogKeepsTheNewestLines(t *testing.T) {
	var l Log
	for i := range 5000 {
		fmt.Fprintf(&l, `{"n":%d}`, i)
	}
	lines, size := l.Lines(), 0
	for _, line := range lines {
		size += len(line)
	}
	if last := string(lines[len(lines)-1]); size > maxLog || size < maxLog-100 || !strings.Contains(last, `"n":4999`) {
		t.Errorf("%d bytes, the last line %s", size, last)
	}
}

func BenchmarkScrubJSON(b *testing.B) {
	document := []byte("[" + strings.Repeat(`{"text":"board pi-4 is a voter: it has caught up with the leader"},`, 10000) + "0]")
	for b.Loop() {
		ScrubJSON(document)
	}
}
