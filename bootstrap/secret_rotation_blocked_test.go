package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// The quota can be raised only after a rotation, so the leader of a full database must not keep that waiting.
func TestEtcdRestartsWhileTheDatabaseStaysFull(t *testing.T) {
	filled := inRound("a", "b", "c")
	for name, c := range map[string]struct {
		edit edit
		do   Verb
		row  Row
	}{
		"live data fills it":   {filled, TakeRestartLock, RestartAsked},
		"the owner makes room": {byHand, TakeRestartLock, RestartAsked},
		"its claim stands":     {both(filled, func(s *State) { s.Claimed = t0.Add(-claimNotice) }), Transfer, RestartAsked},
		"maintenance runs":     {func(s *State) { s.Maintenance.Doing = MaintenanceTask{SpaceFull, "at work"} }, Wait, SpaceFull},
		"a voter is off":       {both(filled, off("c", time.Minute)), Hold, SpaceFull},
	} {
		for reason, wanted := range map[string]edit{
			"a secret":    func(s *State) { s.OffTrust = t0.Add(-time.Minute) },
			"raft timing": func(s *State) { s.TimingDiffers = t0.Add(-time.Minute) },
		} {
			s := noSpace()
			both(c.edit, wanted)(&s)
			if a := Decide(s); a.Do != c.do || a.Row != c.row {
				t.Errorf("%s, for %s: %s %s %q, want %s %s", name, reason, a.Do, a.Row, a.Why, c.do, c.row)
			}
		}
	}
}

// rotated has all boards give up the former secret.
func rotated(s *State) {
	s.Secret = Secrets{Epoch: Epoch{Secret: comingSecret}}
	for i := range s.Peers {
		s.Peers[i].Epoch = s.Secret.Epoch
	}
}

func TestRotationNamesTheWayOut(t *testing.T) {
	lost, remove := off("b", time.Minute), "`agent etcdctl member remove "+memberID("b")+"`"
	unsettled := func(s *State) {
		s.Secret.Runs, s.OffTrust, s.peer("c").Unsettled = formerSecret, t0.Add(-time.Minute), true
	}
	readOnly := func(board string) edit {
		return func(s *State) { s.peer(board).State, s.peer(board).Healthy = DiskReadOnly, false }
	}
	hint := func(s State) string { return Decide(s).Hint.String() }
	warning := func(s State) string {
		s.Lagging = t0.Add(-time.Hour)
		return inWords(rotationWarning(s))
	}
	for _, c := range []struct {
		name  string
		phase Phase
		edit  edit
		text  func(State) string
		want  string // "": there is no text
	}{
		{"expel before --finish", PhaseSpeaks, lost, refusalOf(RequestExpel, "b"), ""},
		{"expel after --finish", PhaseSpeaks, inSequence(rotated, unsettled, lost), refusalOf(RequestExpel, "b"), ""},
		{"expel during the first restarts", PhaseHears, both(unsettled, lost), refusalOf(RequestExpel, "b"), remove},
		{"expel a voter of unknown phase", PhaseSpeaks, func(s *State) { s.forget("b") }, refusalOf(RequestExpel, "b"), remove},
		{"expel while another voter is off", PhaseSpeaks, lost, refusalOf(RequestExpel, "d"), remove},
		{"expel during an expulsion", PhaseSpeaks, expelling("d"), refusalOf(RequestExpel, "b"), "already"},
		{"expel while a board is a phase behind", PhaseSpeaks,
			func(s *State) { s.peer("d").Epoch.Phase = PhaseHears }, refusalOf(RequestExpel, "b"), "already"},
		{"expel a board with a bad disk", PhaseSpeaks, both(rotated, readOnly("b")), refusalOf(RequestExpel, "b"), ""},
		{"rotate without a voter", PhaseSpeaks, both(rotated, lost), refusalOf(RequestRotate), remove},
		{"rotate with a voter's bad disk", PhaseSpeaks, both(rotated, readOnly("b")), refusalOf(RequestRotate), "the disk of b"},
		{"rotate with a standby's bad disk", PhaseSpeaks, both(rotated, readOnly("d")), refusalOf(RequestRotate), "power off d"},
		{"a restart waits for a voter", PhaseSpeaks, inSequence(rotated, unsettled, lost), hint, remove},
		{"a phase waits for a voter", PhaseHears, both(unsettled, lost), warning, remove},
		{"a phase waits for a standby's disk", PhaseAlone,
			both(readOnly("d"), inPhase("d", Epoch{Secret: formerSecret})), warning, "power off d"},
	} {
		s := changing(c.phase)()
		c.edit(&s)
		if got := c.text(s); (c.want == "") != (got == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want …%q…", c.name, got, c.want)
		}
	}
}
