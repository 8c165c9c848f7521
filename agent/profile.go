package agent

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"muster/agent/placing"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// profileRetry is how often an unusable profile is retried. The fault may be in the file, in a file that it names, or
// in the disk.
const profileRetry = 3 * time.Second

// profileReparse is how often a faultless profile is parsed although its files are unchanged. Whether it belongs to this
// board's fleet also depends on other state.
const profileReparse = time.Minute

// profileFile polls the profile on disk until it is usable, and then monitors it for faults.
type profileFile struct {
	path    string
	state   string // the state directory
	profile *profiles.Profile
	problem string // why there is no profile; "" if the file is absent
	// boot is a warning about a profile on the boot partition, or "". That partition is checked before each start, so
	// the result is read together with the profile.
	boot    string
	retryAt time.Time
	seeking bool // `agent join --foreground` started this agent, which has met no board yet

	warning   problem.Problem // about the installed profile while running; zero: none
	checkAt   time.Time
	fellBack  bool              // the board was started with the remembered profile
	kept      *profiles.Profile // the profile that was last remembered
	saveError string            // why saving it failed; logged once
	parsed    [sha256.Size]byte // the digest of the files at the last check; zero: unknown
	parsedAt  time.Time
	namesFile bool // the installed profile has a secret_file, which the digest does not cover
}

// load reads the profile and reports whether a usable one has appeared. A missing file is checked at every call.
func (pf *profileFile) load(now time.Time) bool {
	if pf.profile != nil || now.Before(pf.retryAt) {
		return false
	}
	note, noteErr := placing.ReadBootNote(filepath.Dir(pf.path))
	if pf.boot = note.Warning(); noteErr != nil {
		pf.boot = "cannot determine whether the profile on the boot partition was installed: " + noteErr.Error()
	}
	e, err := placing.InEffect(pf.path, pf.state)
	if errors.Is(err, fs.ErrNotExist) && !wholefile.Exists(pf.path) {
		pf.problem = note.Refused
		return false
	}
	if err != nil {
		pf.refuse(now, fmt.Errorf("the profile cannot be used: %w", err))
		return false
	}
	pf.profile, pf.problem, pf.fellBack, pf.checkAt = e.Profile, "", e.Remembered, time.Time{}
	return true
}

// refuse discards the profile, records why, and schedules a retry.
func (pf *profileFile) refuse(now time.Time, why error) {
	pf.profile, pf.problem, pf.retryAt = nil, why.Error(), now.Add(profileRetry)
}

// reset makes the next load reread the profile.
func (pf *profileFile) reset() { pf.profile, pf.retryAt = nil, time.Time{} }

// watch saves the active profile for the next start, and rechecks the installed one every profileRetry.
func (pf *profileFile) watch(now time.Time, b *board, active *profiles.Profile) {
	due := !now.Before(pf.checkAt)
	if due {
		pf.checkAt = now.Add(profileRetry)
	}
	if !b.record.InFleet() {
		if due {
			pf.kept, pf.warning = nil, problem.Problem{}
			pf.logSaveError(b, b.dir.ForgetProfile())
		}
		return
	}
	if pf.kept != active {
		pf.parsed = [sha256.Size]byte{}
	}
	due = due && pf.needsParsing(now, b)
	if due || pf.kept != active {
		pf.kept = active
		pf.logSaveError(b, b.dir.KeepProfile(active))
	}
	if due {
		pf.warning = pf.check(active)
	}
}

// needsParsing is false while the installed and the remembered profile are byte for byte those that had no fault.
// Parsing both would be a tenth of an idle agent's work.
func (pf *profileFile) needsParsing(now time.Time, b *board) bool {
	installed, err := profiles.Read(pf.path)
	remembered, err2 := os.ReadFile(b.dir.LastProfilePath())
	digest := sha256.Sum256(append(installed, remembered...))
	if err == nil && err2 == nil && digest == pf.parsed && now.Sub(pf.parsedAt) < profileReparse &&
		pf.warning.ID == "" && pf.saveError == "" && !pf.namesFile {
		return false
	}
	pf.parsed, pf.parsedAt = digest, now
	return true
}

func (pf *profileFile) logSaveError(b *board, err error) {
	before := pf.saveError
	if pf.saveError = ""; err != nil {
		pf.saveError = err.Error()
	}
	if pf.saveError != before && err != nil {
		b.log.Warn().Err(err).Msg("could not update or remove the fallback copy of the profile, which holds the fleet's " +
			"secret. This is retried automatically. Check this board's disk")
	}
}

// check returns a warning about the installed profile of a board that runs with the active one.
func (pf *profileFile) check(active *profiles.Profile) problem.Problem {
	e, err := placing.InEffect(pf.path, pf.state)
	pf.namesFile = err == nil && e.Profile.SecretFile != ""
	switch {
	case err != nil:
		return problem.ProfileNotUsed.Found("the profile file cannot be used, and this board needs a valid profile " +
			"the next time its agent starts").
			Because(problem.ProfileNoneLeft.Remedy(quote.Shell(pf.path)))
	case e.Remembered:
	case pf.fellBack && !e.Profile.With(active.Secret).Equal(active):
		return problem.ProfileNotUsed.Found(pf.path + " is valid again, but differs from the profile that this board " +
			"is running with").Because(problem.ProfileMended.Remedy())
	case len(edited(e.Profile, active)) > 0:
		return problem.ProfileEdited.Found(pf.path+" was edited, but this board has not applied the new value of the setting "+
			strings.Join(edited(e.Profile, active), ", "), quote.Shell(pf.path))
	}
	return e.Problem
}

// edited names the keys in which the installed file differs from the one that the agent started with.
func edited(installed, started *profiles.Profile) []string {
	keys := installed.Settings().Differing(started.Settings())
	for i, key := range keys {
		keys[i] = "`" + key + "`"
	}
	return keys
}

// want converts the profile to the desired state for Decide, including this board's voting preference.
func (b *board) want(p *profiles.Profile) bootstrap.Want {
	vote := bootstrap.VoteAny
	switch {
	case profiles.Names(p.NeverVote, b.host, b.record.ID):
		vote = bootstrap.VoteNever
	case profiles.Names(p.VotersPrefer, b.host, b.record.ID):
		vote = bootstrap.VoteRather
	}
	var zones []string
	for _, z := range p.Zones {
		zones = append(zones, z.Name)
	}
	return bootstrap.Want{Vote: vote, Preferences: p.Preferences(), Cluster: p.Cluster, Boards: p.Boards,
		Voters: p.Voters, JoinOnly: p.Founding == profiles.FoundingNever, AcceptsLoss: p.AcceptDataLoss,
		ReplaceAfter: p.Heal.ReplaceAfter, WitnessRequired: p.Heal.WitnessRequired,
		Zones: strings.Join(zones, " "), Zone: p.ZoneIndex(b.host, b.record.ID),
		Heartbeat: p.Etcd.Heartbeat, GossipPort: p.Discovery.GossipPort,
		Quota: min(p.Etcd.Quota, etcd.MostQuota(strconv.IntSize)), QuotaChosen: p.Etcd.Quota != profiles.DefaultQuota,
		SpaceByOrder: p.Heal.SpaceByOrder, RecoverProven: p.Heal.Recover == profiles.RecoverProven}
}
