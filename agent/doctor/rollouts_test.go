package doctor

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
)

func TestTheOnlyVoterIsMissedWhileItHoldsTheLock(t *testing.T) {
	r := three()
	r.Voters, r.Gone, r.GoneVoters = 1, []string{"pi-4"}, []string{"pi-4"}
	for i := range r.Boards {
		r.Boards[i].Role = "standby"
	}
	r.Rollout = &control.Rollout{State: rollout.Running, Holder: new("pi-4"), Text: "pi-4 is changing"}
	if first := findings(r)[0]; first.Grade != problem.Broken || !slices.Contains(first.Boards, "pi-4") {
		t.Errorf("doctor begins with %+v", first)
	}
}

func TestExamine_RolloutsAndSettings(t *testing.T) {
	warn := func(r *control.Reports, id string, texts ...string) {
		for i, text := range texts {
			r.Boards[i].Warnings = append(r.Boards[i].Warnings, warning(id, text))
		}
	}
	set := func(r *control.Reports, key string, values ...string) {
		for i, value := range values {
			if r.Boards[i].Settings == nil {
				r.Boards[i].Settings = map[string]string{}
			}
			r.Boards[i].Settings[key] = value
		}
	}
	roll := func(r *control.Reports, state rollout.State, kind rollout.Kind, holder string) {
		r.Rollout = &control.Rollout{State: state, Kind: &kind, Holder: &holder, Text: holder + " is changing"}
	}
	const (
		apply = " | run `agent profile set KEY=VALUE` to give all boards the same settings"
		quota = "weak settings: the boards have different settings: `etcd.quota` is `16MiB` on pi-2, `2GiB` on pi-1 " +
			"and pi-3" + apply
		power = " offline | check the board's power supply and network cable"
	)
	for _, tt := range []struct {
		name  string
		plant func(*control.Reports)
		want  []string // findings that are not ok, and that of a running rollout
	}{
		{"a halt is one finding, in the holder's words", func(r *control.Reports) {
			roll(r, rollout.Halted, rollout.Reboot, "pi-2")
			warn(r, "rollout/halted", "ask pi-2; resume", "pi-2: apt failed; resume", "ask pi-2; resume")
		}, []string{"broken rollout/halted: pi-2: apt failed | resume"}},
		{"a halt that the asking board has not noticed yet", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Reboot, "pi-4")
			r.Boards[2].Warnings = []problem.Problem{warning("rollout/halted", "pi-4 has not come back; resume")}
		}, []string{"broken rollout/halted: pi-4 has not come back | resume"}},
		{"each failed change is one finding", func(r *control.Reports) {
			warn(r, "rollout/failed", "edition 2 failed; correct it", "edition 2 failed; correct it")
			warn(r, "rollout/failed", "version 3 failed; mend it", "version 3 failed; mend it", "version 3 failed; mend it")
		}, []string{"weak rollout/failed: edition 2 failed | correct it", "weak rollout/failed: version 3 failed | mend it"}},
		{"a voter that restarts while it holds the lock", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Reboot, "pi-4")
			r.Gone, r.GoneVoters = []string{"pi-4"}, []string{"pi-4"}
		}, []string{"ok rollout: pi-4 is changing"}},
		{"or whose etcd is still starting", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Package, "pi-4")
			r.Silent, r.Boards[0].NotVoting = []string{"pi-4"}, []string{"voter pi-4 has not voted for 13s"}
			r.Listed, r.Boards[0].NotVotingBoards = []control.Listed{{Board: "4", Name: "pi-4", Alive: true}}, []string{"4"}
		}, []string{"ok rollout: pi-4 is changing"}},
		{"excuses no other voter", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Reboot, "pi-4")
			r.Gone, r.GoneVoters = []string{"pi-4", "pi-5"}, []string{"pi-4", "pi-5"}
		}, []string{"broken gone: voter pi-5 is" + power, "ok rollout: pi-4 is changing"}},
		{"and counts as gone once the rollout halts", func(r *control.Reports) {
			roll(r, rollout.Halted, rollout.Reboot, "pi-4")
			r.Gone, r.GoneVoters = []string{"pi-4"}, []string{"pi-4"}
		}, []string{"broken gone: voter pi-4 is" + power}},
		{"one finding for each key", func(r *control.Reports) {
			set(r, "etcd.quota", "2GiB", "16MiB", "2GiB")
			set(r, "owner_keys", "[a]", "[b]", "[c]")
			set(r, "founding", "auto", "never", "auto")
			set(r, "voters", "3", "3", "3")
			warn(r, "settings", "the settings differ: `etcd.quota` is `16MiB` on pi-2, and `2GiB` here; apply",
				"the settings differ: `etcd.quota` is `2GiB` on pi-1, pi-3, and `16MiB` here; apply")
		}, []string{quota, "weak settings: the boards have different settings: `owner_keys` is `[a]` on pi-1, `[b]` " +
			"on pi-2, `[c]` on pi-3 | run `agent join --profile FILE` with the same file on each board"}},
		{"a key that the cluster depends on keeps its grade and its consequence", func(r *control.Reports) {
			set(r, "voters", "3", "3", "5")
			warn(r, "profiles", "the profiles differ: pi-3 has `voters: 5`, this board has `voters: 3`; no seat; apply",
				"the profiles differ: pi-3 has `voters: 5`, this board has `voters: 3`; no seat; apply",
				"the profiles differ: pi-1 and pi-2 have `voters: 3`, this board has `voters: 5`; no seat; apply")
		}, []string{"broken profiles: the boards have different settings: `voters` is `5` on pi-3, `3` on pi-1 and " +
			"pi-2 | no seat; apply"}},
		{"a board whose values are unknown still differs", func(r *control.Reports) {
			set(r, "voters", "3", "3")
			warn(r, "profiles", "pi-3 has `voters: 5`; apply", "pi-3 has `voters: 5`; apply", "pi-1 has `voters: 3`; join")
		}, []string{"broken profiles: pi-1: pi-3 has `voters: 5` | apply"}},
		{"settings that roll differ on purpose", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Settings, "pi-2")
			set(r, "etcd.quota", "2GiB", "16MiB", "2GiB")
			warn(r, "profiles", "pi-3 has `voters: 5`; apply")
		}, []string{"ok rollout: pi-2 is changing"}},
		{"a reboot is no reason to differ", func(r *control.Reports) {
			roll(r, rollout.Running, rollout.Reboot, "pi-2")
			set(r, "etcd.quota", "2GiB", "16MiB", "2GiB")
		}, []string{quota, "ok rollout: pi-2 is changing"}},
	} {
		r := three()
		tt.plant(&r)
		var got []string
		for _, f := range findings(r) {
			if f.Grade != problem.Fine || f.ID == "rollout" {
				got = append(got, strings.Join(append([]string{string(f.Grade) + " " + f.ID + ": " + f.Fault}, f.Remedy.Steps.Lines()...), " | "))
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s:\ngot  %q\nwant %q", tt.name, got, tt.want)
		}
	}
}

func TestNoRolloutIsAdvisedBeforeTheClusterExists(t *testing.T) {
	for founded, want := range map[bool]string{true: "agent profile set", false: "agent join"} {
		found := differences(control.Reports{Status: &control.Status{Cluster: control.Cluster{Founded: founded}},
			Boards: []control.Report{{Name: "a", Settings: map[string]string{"voters": "3"}},
				{Name: "b", Settings: map[string]string{"voters": "5"}}}})
		if len(found) != 1 || !strings.Contains(found[0].Remedy.String(), want) {
			t.Errorf("founded %t: %+v", founded, found)
		}
	}
}

func TestAPlannedRestartOfEtcdIsNotBroken(t *testing.T) {
	refused := func(p *control.Path) { fail(control.Rejected, &p.Peer, &p.Client) }
	for name, plant := range map[string]func(*world){
		"etcd is down": func(w *world) {
			w.change(0, 2, refused)
			w.change(2, 2, refused)
			w.Connectivity[1].Quorum = nil
		},
		"only the others have probed it meanwhile": func(w *world) { w.change(0, 2, refused) },
		"the leader misses it": func(w *world) {
			w.report(1).NotVoting, w.report(1).NotVotingBoards = []string{"voter pi-2 is silent"}, []string{id(2)}
		},
	} {
		for _, planned := range []bool{true, false} {
			w := healthy(4)
			plant(w)
			w.report(2).Restarting = planned
			if first := findings(w.Reports)[0]; isBroken(first) == planned {
				t.Errorf("%s, planned: %v: doctor begins with %+v", name, planned, first)
			}
		}
	}
}

func TestARestartThatBeginsAfterTheReportIsNoFirewall(t *testing.T) {
	for _, state := range []string{"restart/asked", "rotate"} {
		for _, lasting := range []bool{false, true} {
			w := healthy(4)
			w.change(3, 2, func(p *control.Path) { fail(control.Rejected, &p.Peer, &p.Client) })
			w.report(2).State = state
			if lasting {
				w.report(3).Blocked = []control.Blocked{{Board: id(2), Port: 2380}}
			}
			if first := findings(w.Reports)[0]; isBroken(first) != lasting {
				t.Errorf("%s, lasting: %v: doctor begins with %+v", state, lasting, first)
			}
		}
	}
}
