package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"muster/agent/placing"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/internal/quote"
	"muster/profiles"
)

// profileRetry is how often a profile that could not be used is tried again:
// what was wrong may be the file, another file that it names, or the disk.
const profileRetry = 3 * time.Second

// profileFile follows the profile on disk until there is one that can be used, and then watches it for faults.
type profileFile struct {
	path    string
	state   string // the state directory
	profile *profiles.Profile
	problem string // why there is none, in a sentence; "" if there is no file
	// boot is what an owner should know of a profile on the boot partition, "" for
	// nothing. It is looked at before each start, so it is read with the profile.
	boot    string
	retryAt time.Time

	warning   bootstrap.Warning // about the installed profile of a board that runs; zero: none
	checkAt   time.Time
	fellBack  bool              // the board was started with the remembered profile
	kept      *profiles.Profile // the profile that was last remembered
	keepFault string            // why that failed, to log it once
}

// load reads the profile; it is true if a usable one came. A file that appears
// is seen at once.
func (f *profileFile) load(now time.Time) bool {
	if f.profile != nil || now.Before(f.retryAt) {
		return false
	}
	note, noteErr := placing.ReadBootNote(filepath.Dir(f.path))
	if f.boot = note.Warning(); noteErr != nil {
		f.boot = "what came of the profile on the boot partition is not known: " + noteErr.Error()
	}
	e, err := placing.InEffect(f.path, f.state)
	if errors.Is(err, fs.ErrNotExist) && !wholefile.Exists(f.path) {
		f.problem = note.Refused
		return false
	}
	if err != nil {
		f.refuse(now, fmt.Errorf("the profile cannot be used: %w", err))
		return false
	}
	f.profile, f.problem, f.fellBack, f.checkAt = e.Profile, "", e.Remembered, time.Time{}
	return true
}

// refuse says why there is no usable profile after all.
func (f *profileFile) refuse(now time.Time, why error) {
	f.profile, f.problem, f.retryAt = nil, why.Error(), now.Add(profileRetry)
}

// again lets the profile be read again.
func (f *profileFile) again() { f.profile, f.retryAt = nil, time.Time{} }

// watch remembers the profile in force for the next start, and rechecks the installed one every profileRetry.
func (f *profileFile) watch(now time.Time, s *board, inForce *profiles.Profile) {
	due := !now.Before(f.checkAt)
	if due {
		f.checkAt = now.Add(profileRetry)
	}
	if !s.record.InFleet() {
		if due {
			f.kept, f.warning = nil, bootstrap.Warning{}
			f.noteKeeping(s, s.dir.ForgetProfile())
		}
		return
	}
	if due || f.kept != inForce {
		f.kept = inForce
		f.noteKeeping(s, s.dir.KeepProfile(inForce))
	}
	if due {
		f.warning = f.check(inForce)
	}
}

func (f *profileFile) noteKeeping(s *board, err error) {
	before := f.keepFault
	if f.keepFault = ""; err != nil {
		f.keepFault = err.Error()
	}
	if f.keepFault != before && err != nil {
		s.log.Warn().Err(err).Msg("the remembered profile is not up to date; it will be retried")
	}
}

// check finds what is wrong with the installed profile of a board that runs with inForce.
func (f *profileFile) check(inForce *profiles.Profile) bootstrap.Warning {
	w := bootstrap.Warning{Name: "profile/unusable", What: "this board does not use its installed profile"}
	switch e, err := placing.InEffect(f.path, f.state); {
	case err != nil:
		w.Text = "the profile cannot be used, and this board will not start again without one; " +
			"`agent profile check " + quote.Shell(f.path) + "` tells why"
	case e.Remembered:
		w.Text = e.Warning
	case f.fellBack && !e.Profile.With(inForce.Secret).Equal(inForce):
		w.Text = f.path + " can be used again, and differs from the profile that this board runs with; " +
			"`agent service restart` applies it"
	case e.Warning != "":
		w = bootstrap.Warning{Name: "profile/unknown-key", What: "the profile has an unknown key", Text: e.Warning}
	default:
		return bootstrap.Warning{}
	}
	return w
}

// want is a profile as the decision takes it, and what it says of this board.
func (s *board) want(p *profiles.Profile) bootstrap.Want {
	vote := bootstrap.VoteAny
	switch {
	case profiles.Names(p.NeverVote, s.host, s.record.ID):
		vote = bootstrap.VoteNever
	case profiles.Names(p.VotersPrefer, s.host, s.record.ID):
		vote = bootstrap.VoteRather
	}
	return bootstrap.Want{Vote: vote, Preferences: p.Preferences(), Cluster: p.Cluster, Boards: p.Boards,
		Voters: p.Voters, JoinOnly: p.Founding == profiles.FoundingNever, AcceptsLoss: p.AcceptDataLoss,
		ReplaceAfter: p.Heal.ReplaceAfter, WitnessRequired: p.Heal.WitnessRequired,
		Heartbeat: p.Etcd.Heartbeat, GossipPort: p.Discovery.GossipPort,
		RecoverProven: p.Heal.Recover == profiles.RecoverProven}
}
