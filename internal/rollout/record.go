package rollout

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
)

// Record is what a board stores on its disk about rollouts. After an upgrade the new version reads the old version's
// record, and after a rollback it is the other way round. So you may add fields, but must not change existing ones.
type Record struct {
	Journal  Journal  `json:"journal"`
	Applied  Overlay  `json:"applied"` // the settings revision that has passed the health check on this board
	Declined Declined `json:"declined"`
	Trial    Trial    `json:"trial"`
	Last     Outcome  `json:"last"` // the outcome of the previous trial
	// Lost is the last board that went offline with the lock and did not return. It is stored because gossip forgets an
	// offline board when the agent restarts.
	Lost Holder `json:"lost,omitzero"`
	// Batch is the ID of the last batch that this board has joined or declined.
	Batch string `json:"batch,omitempty"`
	// Offered is the ID of the last batch that this board was ready to join. Storing it proves that the disk accepts
	// writes.
	Offered string `json:"offered,omitempty"`
}

// Holder identifies a board that holds the rollout lock.
type Holder struct {
	Token Token  `json:"token"`
	Name  string `json:"name"`
}

// Phase says how far a board's attempt at a change has progressed.
type Phase string

// The phases, in the order in which they can occur.
const (
	// Asking is stored before the board requests the lock, so that it recognizes the lock as its own after a restart.
	Asking Phase = "asking"
	// Granted means that root may begin. Nothing has changed yet.
	Granted Phase = "granted"
	// Changing lasts until an agent starts with the change.
	Changing Phase = "changing"
	// Checking means that the health check is running.
	Checking Phase = "checking"
	// Passed means that a package has passed the health check, and waits for root to commit it.
	Passed Phase = "passed"
	// Back is the rollback. It lasts until the change is undone and all members have learned of the failure.
	Back Phase = "back"
	// Stuck means that the change has failed and cannot be undone. The board keeps the lock.
	Stuck Phase = "stuck"
	// Hosting means that this board has passed, and keeps the lock on behalf of a batch of standbys.
	Hosting Phase = "hosting"
	// Releasing lasts until the board has confirmed that it no longer holds the lock.
	Releasing Phase = "releasing"
)

// Trial is this board's current attempt at a change. The zero value means that there is none.
type Trial struct {
	Phase   Phase   `json:"phase"`
	Change  Change  `json:"change"`
	Attempt string  `json:"attempt"` // see [Request.Attempt]
	Overlay Overlay `json:"overlay"` // the new settings, in a change of settings
	// Gate has the health check's settings from before the change, so that a change cannot weaken its own check.
	Gate Gate   `json:"gate"`
	Boot string `json:"boot"` // the kernel's boot ID before the change
	// Excused names the warnings that the board already had before the change, separated by spaces.
	Excused string `json:"excused"`
	Company bool   `json:"company"` // gossip showed other boards before the change
	Claimed bool   `json:"claimed"` // see [Metadata.Claimed]
	Starts  int    `json:"starts"`  // how often the agent has started with the change
	Undone  bool   `json:"undone"`  // in phase Back: the agent is running without the change again
	Result  Result `json:"result"`  // set in phase Releasing
	Why     string `json:"why"`     // why the change has failed
	// Finding is the cause of the failure. It is set by [Trial.Failed] and read by [Trial.Reason].
	Finding Finding `json:"finding,omitzero"`
	Checks  Checks  `json:"checks,omitzero"`
	// Second is true if the settings revision has already failed the health check on this board once.
	Second bool `json:"second,omitempty"`

	// Host is set if this board is part of a batch. It is the ID of the board that holds the lock for the batch.
	Host string `json:"host,omitempty"`
	// Hosts is true if this board will hold the lock for a batch once it has passed its own health check.
	Hosts bool `json:"hosts,omitempty"`
	// Batch is the ID of that batch, from the phase Hosting on.
	Batch string `json:"batch,omitempty"`
	// Guests is set in the phase Hosting. It has the IDs of the boards in the batch that have not finished, separated
	// by spaces.
	Guests string `json:"guests,omitempty"`
}

// Result says how a board's attempt at a change has ended.
type Result string

// The possible results.
const (
	ResultPassed    Result = "passed"
	ResultFailed    Result = "failed"
	ResultWithdrawn Result = "withdrawn" // nothing was changed
)

// Outcome describes an attempt at a change that has ended.
type Outcome struct {
	Change  Change `json:"change"`
	Attempt string `json:"attempt"`
	Result  Result `json:"result"`
	Why     string `json:"why"`
}

// maxStarts is the number of starts of the agent at which a change fails. The timeout alone is not enough, because an
// agent that keeps crashing never reaches it.
const maxStarts = 3

// Started returns the record as it is after a start of the agent. The result must be stored before the agent reads its
// profile.
func (r Record) Started(version, boot string) Record {
	t := &r.Trial
	changed := t.Change.Kind == Settings || t.Change.Kind == Package && version == t.Change.To ||
		t.Change.Kind == Reboot && boot != t.Boot && boot != ""
	switch {
	case changed && (t.Phase == Changing || t.Phase == Checking || t.Phase == Stuck && t.Change.Kind == Reboot):
		t.Phase, t.Starts, t.Why = Checking, t.Starts+1, ""
		if t.Starts >= maxStarts && t.Change.Kind != Reboot {
			cause, who := CauseCrash, "the agent started"
			if boot != t.Boot {
				cause, who = CausePower, WhyRebooted
			}
			*t = t.Failed(Back, Reason{cause, fmt.Sprintf("%s %d times without passing the health check", who, t.Starts)})
		}
	case !changed && t.Change.Kind == Package && (t.Phase == Checking || t.Phase == Passed):
		*t = t.Failed(Back, Reason{CauseInstall, "version " + version + " was installed during the check of the new " +
			"version's health, so the upgrade could not finish. Someone may have installed it with apt"})
	}
	t.Undone = t.Phase == Back && (t.Change.Kind == Settings || !changed)
	return r
}

// WithFailure records that a change has failed on this board. A failure of settings makes the other boards roll back
// only if that revision is still being rolled out. If why is the text of the trial's failure, the trial's cause is
// recorded with it.
func (r Record) WithFailure(c Change, board, why string) Record {
	reason := r.Trial.Finding.reason(why)
	if e := r.Journal.Newest(); c.Kind == Settings && (e.ID != c.ID || e.State == Done) {
		r.Declined = Declined{Change: c, Round: r.Journal.Round, Why: why}
	} else if c.Kind == Package {
		r.Journal = r.Journal.WithBadPackage(c, board, r.Trial.Attempt, reason)
	} else {
		r.Journal = r.Journal.WithFailure(FailureOf(c, board, reason))
	}
	return r
}

// Equal reports whether two records have the same content.
func (r Record) Equal(o Record) bool {
	return r.Journal.Equal(o.Journal) && r.Applied == o.Applied && r.Declined == o.Declined && r.Trial == o.Trial &&
		r.Last == o.Last && r.Lost == o.Lost && r.Batch == o.Batch && r.Offered == o.Offered
}

// Checks lists the URLs of rollout.checks that passed before a change.
type Checks struct {
	// Of identifies the trial that the URLs belong to. It is needed because a stored rollout.json may still have
	// the URLs of an earlier trial.
	Of   string `json:"of"`
	URLs string `json:"urls"` // separated by spaces
}

// Required returns the URLs that must pass for the change to pass its health check.
func (t Trial) Required() []string {
	if t.Checks.Of != t.Change.ID+t.Attempt {
		return nil
	}
	return strings.Fields(t.Checks.URLs)
}

// Token identifies the holder of the rollout lock by a hash of its board ID. 0 means that nobody holds the lock.
type Token uint32

// TokenOf returns a board's token.
func TokenOf(board string) Token {
	sum := sha256.Sum256([]byte(board))
	return max(Token(binary.BigEndian.Uint32(sum[:])), 1)
}
