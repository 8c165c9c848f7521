package profiles_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/settings"
	"muster/profiles"
)

func profile(t *testing.T, text string) *profiles.Profile {
	t.Helper()
	p, err := profiles.Parse("p.yaml", []byte(head+text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// A key that Settings misses would never roll, and never be compared.
func TestSettingsHaveEveryKeyButTheSecret(t *testing.T) {
	var want []string
	for _, k := range profiles.Keys() {
		if !strings.HasPrefix(k.Name, "secret") {
			want = append(want, strings.TrimPrefix(k.Section+"."+k.Name, "."))
		}
	}
	slices.Sort(want)
	for _, text := range []string{"", "network: {interface: eth0}\n"} {
		v := profile(t, text).Settings()
		if !slices.Equal(v.Keys(), want) || strings.Contains(v.String(), "mst1") {
			t.Errorf("got\n%s\nwant the keys %q", v, want)
		}
	}
}

func TestEditionOverAFile(t *testing.T) {
	const applied = "etcd: {quota: 4GiB, history: 2h}\nbackup: {to: '/mnt/a: \"b\" #c'}\n"
	for _, c := range []struct{ name, base, file, want string }{
		{"the edition wins", "", "", applied},
		{"a key that it leaves out gets its default", "heal: {archive_keep: 9}\n", "heal: {archive_keep: 9}\n", applied},
		{"a later edit wins", "", "etcd: {quota: 1GiB}\n", strings.Replace(applied, "4GiB", "1GiB", 1)},
		{"keys of one board stay", "founding: never\n", "founding: never\n", applied + "founding: never\n"},
	} {
		file, edition := profile(t, c.file), settings.Parse(profile(t,
			applied).Settings().String()+"of.a_newer_version: 1\n")
		got, err := file.Overlaid(file.Ruling(edition, profile(t, c.base).Settings()))
		if err != nil || !got.Equal(profile(t, c.want)) {
			t.Errorf("%s: got %+v, %v", c.name, got, err)
		}
	}
}

// An edition comes from any board that has the secret, and must not reach the keys that only root sets.
func TestEditionReachesOnlyRollingKeys(t *testing.T) {
	const key = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3"
	file := profile(t, "")
	for _, text := range []string{
		"owner_keys: [" + key + "]\n",
		"etcd.tls: false\n",
		"secret: x\n",
		"voters: 3\rowner_keys: [" + key + "]\n",
		"never_vote: []\u2028secret_file: /etc/shadow\n",
		"discovery.mdns: true\rnetwork: {interface: eth9}\n",
		"voters_prefer: [\"a\n",
	} {
		if got, err := file.Overlaid(file.Ruling(settings.Parse(text), nil)); err == nil && !got.Equal(file) {
			t.Errorf("%q gives %+v", text, got)
		}
	}
}

func TestWithFleetSettings(t *testing.T) {
	const (
		ownKeys   = "owner_keys: [RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3]\n"
		otherKeys = "owner_keys: [RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO4]\n"
		perBoard  = "founding: never\naccept_data_loss: true\nhostname: 'a-{id}'\nnetwork: {interface: eth9}\n"
		ports     = "discovery: {gossip_port: 7000}\netcd: {client_port: 7001, peer_port: 7002, tls: false}\n"
		oddPath   = "backup: {to: '/mnt/a\", owner_keys: [b] #c'}\n"
		refused   = "refused"
	)
	of := func(text string) settings.Values { return profile(t, text).Settings() }
	for _, c := range []struct {
		name, own string
		fleet     settings.Values
		want      string
	}{
		{"an applied setting", ownKeys, of("etcd: {quota: 4GiB}\n"), ownKeys + "etcd: {quota: 4GiB}\n"},
		{"a setting that is back at its default", "etcd: {quota: 4GiB}\n", of(""), ""},
		{"another signing key", ownKeys, of(otherKeys), ownKeys},
		{"a signing key where there was none", "", of(otherKeys), ""},
		{"the board's own keys", "", of(perBoard), ""},
		{"the profile's own keys", perBoard, of(""), perBoard},
		{"ports and TLS", "", of(ports), ""},
		{"the name and the secret", "", settings.Values{"cluster": "other", "secret": "x", "secret_file": "/x"}, ""},
		{"a key that the fleet lacks", "etcd: {history: 2h}\n", settings.Values{"boards": "5"},
			"boards: 5\netcd: {history: 2h}\n"},
		{"a key of a newer version", "", settings.Values{"etcd.future": "1"}, ""},
		{"a value that looks like YAML", "", of(oddPath), oddPath},
		{"an invalid value", "", settings.Values{"voters": "2"}, refused},
		{"a key after a line feed", "", settings.Values{"voters": "3\n" + otherKeys}, refused},
		{"a key after a carriage return", "", settings.Values{"voters": "3\r" + otherKeys}, refused},
		{"a key after a line separator", "", settings.Values{"voters": "3\u2028" + otherKeys}, refused},
		{"a second document", ownKeys, settings.Values{"zones": "{}\n" + otherKeys + "---"}, refused},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := profile(t, c.own).WithFleetSettings(c.fleet)
			if (err != nil) != (c.want == refused) {
				t.Fatalf("got %+v, %v", got, err)
			}
			if err != nil {
				return
			}
			// The file is what reaches the next board.
			saved, err := profiles.Parse("", got.Portable())
			if err != nil || !saved.Equal(profile(t, c.want)) {
				t.Errorf("%v:\n%s", err, got.YAML(false))
			}
		})
	}
}

func TestObjections(t *testing.T) {
	board := func(name, text string) settings.Board {
		return settings.Board{ID: name, Name: name, Host: name, Values: profile(t, text).Settings()}
	}
	older := board("c", "")
	delete(older.Values, "etcd.history")
	boards := []settings.Board{board("a", "founding: never\n"), board("b", ""), older}
	for text, want := range map[string][]string{
		"":                                      nil,
		"founding: never\n":                     nil,
		"etcd: {quota: 64MiB}\n":                nil,
		"etcd: {quota: 32MiB}\n":                {"etcd.quota"},
		"etcd: {history: 2h}\n":                 {"etcd.history"},
		"etcd: {history: 1h}\n":                 nil,
		"discovery: {seeds: ['a:2379']}\n":      {"discovery.seeds"},
		"never_vote: [a]\n":                     {"never_vote"},
		"never_vote: [z]\n":                     nil,
		"accept_data_loss: true\n":              {"accept_data_loss"},
		"network: {cidr: 10.0.0.0/8}\n":         {"network.cidr"},
		"etcd: {tls: false, peer_port: 2390}\n": {"etcd.peer_port", "etcd.tls"},
	} {
		var got []string
		for _, o := range profile(t, text).Objections(profiles.KeyLines([]byte(head+text)), boards, 40<<20) {
			got = append(got, o.Key)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: objections to %q, want %q", text, got, want)
		}
	}
}

// A file above the quota takes writes only while the boards make room by themselves.
func TestObjectionToLosingTheHeadroom(t *testing.T) {
	const quota = "etcd: {quota: 32MiB}\n"
	boards := []settings.Board{{Values: profile(t, quota).Settings()}}
	for _, c := range []struct {
		space    string
		database int64
		want     int
	}{{"order", 40 << 20, 1}, {"order", 20 << 20, 0}, {"auto", 40 << 20, 0}} {
		if got := profile(t, quota+"heal: {space: "+c.space+"}\n").Objections(nil, boards, c.database); len(got) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestCautions(t *testing.T) {
	for _, tt := range []struct {
		name, now, next, want string
	}{
		{"nothing changes", "never_vote: [gone]", "never_vote: [gone]", ""},
		{"a name", "", "never_vote: [PI1, 'pi*', id2]", ""},
		{"a misspelt name", "", "never_vote: [pi1, py2]", `never_vote: "py2" does not match any online board`},
		{"a misspelt pattern", "", "voters_prefer: ['py*']", `voters_prefer: "py*" does not match any online board`},
		{"zones", "", "zones: {a: [pi1], b: [id2]}", ""},
		{"zones end", "zones: {a: [pi1]}", "", ""},
		{"a misspelt board of a zone", "", "zones: {a: ['pi*'], b: [py2]}", `zones: "py2" does not match any ` +
			"online board"},
		{"a board in no zone", "", "zones: {a: [pi1]}", "no zone includes pi2."},
		{"a board in two zones", "", "zones: {a: ['pi*'], b: [pi2]}", "several zones match pi2, so zone b is used"},
		{"three voters", "voters: 5", "voters: 3", ""},
		{"one voter", "voters: 3", "voters: 1", "`agent leave`"},
	} {
		parse := func(text string) *profiles.Profile {
			p, err := profiles.Parse("p.yaml", []byte("cluster: lab\n"+
				"secret: mst1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh_yG0Rk\n"+text))
			if err != nil {
				t.Fatal(err)
			}
			return p
		}
		now := parse(tt.now).Settings()
		boards := []settings.Board{{ID: "id1", Host: "pi1", Values: now},
			{ID: "id2", Name: "pi2", Host: "pi2", Values: now}}
		var got string
		for _, caution := range parse(tt.next).Cautions(boards, 3) {
			got += caution.String() + "\n"
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestObjectionToADestinationThatTheServiceCannotUse(t *testing.T) {
	for _, c := range []struct {
		now, next string
		want      int
	}{
		{"/mnt/stick", "/home/pi/backup", 1},
		{"/mnt/stick", "/tmp", 1},
		{"", "/var/lib/muster/copies", 1},
		{"/tmp/a", "/tmp/b", 1},
		{"/home/pi/backup", "/home/pi/backup", 0},
		{"/home/pi/backup", "/mnt/stick", 0},
		{"/mnt/stick", "/data", 0}, // a drop-in can allow it
	} {
		to := func(dir string) *profiles.Profile { return profile(t, "backup: {to: '"+dir+"'}\n") }
		if got := to(c.next).Objections(nil, []settings.Board{{Values: to(c.now).Settings()}}, 0); len(got) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestAFlawInForceBlocksNothing(t *testing.T) {
	const flawed = "discovery: {seeds: ['a:2379']}\n"
	if all := profile(t, flawed+"voters: 5\n").Objections(nil,
		[]settings.Board{{Values: profile(t, flawed).Settings()}}, 0); len(all) > 0 {
		t.Error(all)
	}
}

func TestEditOfAKeyThatIsNewerThanTheBase(t *testing.T) {
	base := profile(t, "").Settings()
	delete(base, "etcd.history")
	for file, want := range map[string]string{"": "2h", "etcd: {history: 3h}\n": ""} {
		if got := profile(t, file).Ruling(settings.Values{"etcd.history": "2h"}, base)["etcd.history"]; got != want {
			t.Errorf("over %q the edition gives %q, want %q", file, got, want)
		}
	}
}

// An owner who follows the remedies arrives, and could take each step back.
func TestTimingChangesInSteps(t *testing.T) {
	text := func(heartbeat, election string) string {
		return fmt.Sprintf("etcd: {heartbeat: %s, election: %s}\n", heartbeat, election)
	}
	object := func(from, to string) []settings.Objection {
		b := settings.Board{Values: profile(t, from).Settings()}
		return profile(t, to).Objections(nil, []settings.Board{b, b, b}, 0)
	}
	for _, tt := range []struct {
		from, to string
		between  int
	}{
		{"", text("500ms", "5s"), 0},
		{"", text("50ms", "500ms"), 0},
		{"", text("100ms", "50s"), 0},
		{"", text("5s", "50s"), 2},
		{text("5s", "50s"), "", 2},
		{text("10s", "50s"), text("10ms", "50ms"), 4},
		{text("10ms", "50ms"), text("10s", "50s"), 4},
		{"voters: 1\n", "voters: 1\n" + text("5s", "50s"), 0},
	} {
		steps := 0
		for now := tt.from; steps < 10 && len(object(now, tt.to)) > 0; steps++ {
			m := regexp.MustCompile("heartbeat=(.*) etcd.election=(.*)`").FindStringSubmatch(object(now,
				tt.to)[0].Remedy.String())
			next := text(m[1], m[2])
			if all := append(object(now, next), object(next, now)...); len(all) > 0 {
				t.Fatalf("from %q to %q: %v", now, next, all)
			}
			now = next
		}
		if steps != tt.between {
			t.Errorf("from %q to %q: %d steps between, want %d", tt.from, tt.to, steps, tt.between)
		}
	}
}
