package doctor

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

// troublesIn returns the findings that are not ok in the JSON of some reports.
func troublesIn(t *testing.T, reports string) (all []string) {
	t.Helper()
	var r control.Reports
	if err := json.Unmarshal([]byte(strings.ReplaceAll(reports, "'", "`")), &r); err != nil {
		t.Fatal(err)
	}
	for _, f := range findings(r) {
		if f.Grade != Fine {
			line := fmt.Sprintf("%s %s(%s) %v %s | %s", f.Grade, f.Check, f.Cause, f.Boards, f.Text, strings.Join(f.Help, " | "))
			all = append(all, strings.ReplaceAll(line, "`", "'"))
		}
	}
	return all
}

func TestAKindOfALaterVersionIsGradedByItsFields(t *testing.T) {
	for _, c := range []struct{ name, first, second, want string }{
		{"weak", `"id":"fan","grade":"weak","cause":"fan/dust","fault":"the fan is slow; it hums","remedy":"clean it"`, "",
			"weak fan(fan/dust) [a] a: the fan is slow; it hums | clean it"},
		{"broken", `"id":"fan","grade":"broken","fault":"the fan has stopped"`, "",
			"broken fan() [a] a: the fan has stopped | "},
		{"a grade of a later version", `"id":"fan","grade":"burning","fault":"smoke"`, "", "broken fan() [a] a: smoke | "},
		{"an ID that begins like a known one", `"id":"port/page","grade":"weak","fault":"shut"`, "",
			"weak port/page() [a] a: shut | "},
		{"the fault of another board", `"id":"fan","grade":"weak","board":"2","fault":"b hums"`, "",
			"weak fan() [b] a: b hums | "},
		{"the cluster's, in two wordings", `"id":"heat","text":"warm","grade":"weak","scope":"cluster","fault":"warm"`,
			`"id":"heat","text":"hot","grade":"weak","scope":"cluster","fault":"hot"`, "weak heat() [] all boards report: warm | "},
		{"the same, with the graver grade second", `"id":"heat","grade":"weak","scope":"cluster","fault":"warm"`,
			`"id":"heat","grade":"broken","scope":"cluster","fault":"hot"`, "broken heat() [] all boards report: hot | "},
		{"passed on by an older agent", `"id":"fan","text":"the fan is slow; clean it"`, "",
			"broken fan() [a] a: the fan is slow | clean it"},
		{"one warning from an older and a newer board", `"id":"power","text":"a dip; buy a supply"`,
			`"id":"power","text":"a dip; buy a supply","grade":"weak","scope":"board","fault":"a dip","remedy":"buy a supply"`,
			"weak power() [] all boards report: a dip | buy a supply"},
	} {
		if c.second != "" {
			c.second = "{" + c.second + "}"
		}
		got := troublesIn(t, `{"boards":[{"board":"1","name":"a","warnings":[{`+c.first+`}]},
			{"board":"2","name":"b","warnings":[`+c.second+`]}]}`)
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// The keys and sentences are those in the source of each release. 0.0.1 has no reports.
func TestReportsOfEachRelease(t *testing.T) {
	const (
		mute   = `"not_voting":["voter pi (b2) has not voted for 13s though its board is on"]`
		voters = `{"id":"profiles","text":"the profiles differ: pi has 'voters: 5', this board has 'voters: 3'; until ` +
			`they agree, voters are added only up to 3; give all boards one and the same profile"}`
		quota = `{"id":"settings","text":"the settings differ: 'etcd.quota' is '1GiB' on pi, and '2GiB' here; apply"}`
		disk  = `{"id":"disk/peer","text":"the disk of pi is full; 'agent status' there says what helps"}`
		full  = `"state":"disk/full","standing":"wrong","why":"the disk is full","hint":"make room"`

		muteFound   = "broken seat/replace(seat/mute-voter) [pi (b2)] voter pi (b2) has not voted for 13s though its board is on | on pi (b2):  agent explain"
		votersHelp  = " | until they agree, voters are added only up to 3; give all boards one and the same profile"
		votersFound = "broken profiles() [pi] the boards have different settings: 'etcd.quota' is '1GiB' on pi, " +
			"'2GiB' on a and pi (b2). 'voters' is '5' on pi, '3' on a and pi (b2) | run 'agent profile set KEY=VALUE' " +
			"to give all boards the same settings" +
			votersHelp
	)
	with := func(warnings, second, common, odd string) string {
		return `{"boards":[{"board":"1","name":"a","role":"voter",` + mute + `,"warnings":[` + warnings + `]` + common + `},
			{"board":"2","name":"pi","role":"standby",` + second + odd + `},
			{"board":"3","name":"pi (b2)","role":"voter"` + common + `},
			{"board":"4","name":"d","role":"voter"}]}`
	}
	withSettings := func(more string) string {
		return with(voters+","+quota+","+disk+more, full, `,"settings":{"voters":"3","etcd.quota":"2GiB"}`,
			`,"settings":{"voters":"5","etcd.quota":"1GiB"}`)
	}
	const fullFound = "broken disk/full() [pi] pi has a problem: the disk is full | make room"
	for release, c := range map[string]struct {
		reports string
		want    []string
	}{
		"0.0.2": {with(voters, `"state":"join/standby"`, "", ""), []string{muteFound,
			"broken profiles() [] the profiles differ: pi has 'voters: 5', a has 'voters: 3'" + votersHelp}},
		"0.1.0": {withSettings(""), []string{fullFound, muteFound, votersFound}},
		"0.2.0": {withSettings(`,{"id":"flapping","text":"d keeps dropping out; check its power supply"}`),
			[]string{fullFound, muteFound, votersFound, "weak flapping() [] d keeps dropping out | check its power supply"}},
	} {
		if got := troublesIn(t, c.reports); !slices.Equal(got, c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", release, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

// A released board sends only the ID, so its entry must stay in the catalogue. Doctor's exit code follows the grade.
func TestReleasedWarningsKeepTheirGrades(t *testing.T) {
	const weak = `archive backup/medium disk/errors disk/fixed disk/run disk/slow environment flapping link/loss
		local-endpoint memory memory/clients memory/data memory/keys memory/leases memory/quota memory/revisions
		never-vote page power profile/conflict profile/edited profile/open profile/unknown-key profile/unusable quota
		reboot/automatic reboot/required restore/lacks rollout/confirm rollout/declined rollout/failed rollout/kept
		rollout/unable settings snapshot space unsure-writes version`
	const broken = `access address/gone address/shared alarm/corrupt alarm/space backup/copy backup/export
		backup/snapshot disk/memory disk/older disk/peer downgrade gossip/crowded gossip/full lost-writes
		member/unstarted nat newer-version newer-version/message port/client port/gossip port/large port/peer
		profile/boot profiles quorum restore/file rollout/halted secret`
	for want, ids := range map[Grade]string{Weak: weak, Broken: broken} {
		for id := range strings.FieldsSeq(ids) {
			r := control.Reports{Boards: []control.Report{{Warnings: []control.Warning{{ID: id}}}}}.Completed()
			if got := findingOf(r.Boards[0].Warnings[0]).Grade; got != want {
				t.Errorf("%s is %s, and was %s", id, got, want)
			}
		}
	}
}
