package signed

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"aead.dev/minisign"

	"muster/internal/problem"
)

// Verb is the command that an [Action] runs.
type Verb string

// The commands that can be signed for one board.
const (
	Reboot   Verb = "reboot"
	Hostname Verb = "hostname"
	Leave    Verb = "leave"
	Yield    Verb = "yield"
	Claim    Verb = "claim"
)

// NeedsRoot reports whether root runs the command on a board that has the service.
func (v Verb) NeedsRoot() bool { return v == Reboot || v == Hostname || v == Leave }

// concernsData reports whether the command decides about the data on the board's disk.
func (v Verb) concernsData() bool { return v == Leave || v == Yield || v == Claim }

// Action is the text that the owner signs to run one command on one board.
type Action struct {
	Format int `json:"format"`
	// Verb has a key that a [Request] lacks, and an action lacks the key of Request.Kind, so neither can pass for the
	// other.
	Verb    Verb          `json:"muster_action"`
	Cluster string        `json:"cluster"`
	Name    string        `json:"name,omitempty"`       // the argument of Hostname
	Timeout time.Duration `json:"timeout_ns,omitempty"` // the command's --timeout
	Target  Target        `json:"target"`
}

// Target is a board as the owner saw it before confirming. An action applies only while the board still matches it, so
// it needs no expiry time and no clock.
type Target struct {
	Board string `json:"board"` // its ID
	Life  string `json:"life"`  // its incarnation
	Data  Data   `json:"data"`
	// Boot is the kernel's boot ID, which root can check without trusting the agent. It also differs on a clone, and
	// after the SD card was flashed again.
	Boot string `json:"boot"`
	// Nonce is drawn by the agent at its start, and again after each action.
	Nonce string `json:"nonce"`
}

// Data identifies the etcd data on a board's disk. It is zero if there is none.
type Data struct {
	Cluster string `json:"cluster"`
	Member  string `json:"member"`
}

func (a Action) check() error {
	switch {
	case !a.Verb.NeedsRoot() && !a.Verb.concernsData():
		return errors.New("the signed request does not name a command that this board can run")
	case a.Target.Board == "" || a.Target.Nonce == "":
		return errors.New("the signed request does not name a board")
	case (a.Verb == Hostname) != (a.Name != ""), a.Timeout < 0:
		return fmt.Errorf("the signed request has invalid arguments for %s", a.Verb)
	}
	return nil
}

// SignAction signs an action.
func SignAction(a Action, key minisign.PrivateKey) (Envelope, error) {
	a.Format = requestFormat
	if err := a.check(); err != nil {
		return Envelope{}, err
	}
	text, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return Envelope{}, err
	}
	return seal(text, key, fmt.Sprintf("muster: %s on board %s of cluster %s", a.Verb, a.Target.Board, a.Cluster))
}

// VerifyAction checks that one of keys has signed the action, and that it is for this cluster. The caller still has to
// check its target.
func VerifyAction(e Envelope, keys []string, cluster string) (Action, error) {
	if _, err := e.signer(keys, "request", problem.ActionOutdated); err != nil {
		return Action{}, err
	}
	var a Action
	switch err := json.Unmarshal([]byte(e.Text), &a); {
	case a.Format > requestFormat:
		return Action{}, problem.ActionTooNew.Err("the signed request's format is too new for this board")
	case err != nil || a.Format != requestFormat:
		return Action{}, errors.New("the signed text is not a request for one board")
	case a.Cluster != cluster:
		return Action{}, fmt.Errorf("the request was signed for cluster %s, but this board belongs to %s", a.Cluster,
			cluster)
	}
	if err := a.check(); err != nil {
		return Action{}, err
	}
	return a, nil
}

// Refusal returns why the action does not apply to a board as it is now, or no problem.
func (a Action) Refusal(now Target) problem.Problem {
	if p := a.Changed(now); p.ID != "" {
		return p
	}
	if a.Target.Boot != now.Boot || a.Target.Nonce != now.Nonce {
		return problem.ActionOutdated.Refuses("the signed request is no longer valid, because this board has restarted " +
			"or received another request in the meantime")
	}
	return problem.Problem{}
}

// Changed is the part of Refusal that can be checked again after the nonce was used.
func (a Action) Changed(now Target) problem.Problem {
	switch seen := a.Target; {
	case seen.Board != now.Board:
		return problem.ActionOutdated.Refuses("the request was signed for another board")
	case seen.Life != now.Life:
		return problem.ActionOutdated.Refuses("this board has started over since the request was signed")
	case seen.Data != now.Data && a.Verb.concernsData():
		return problem.ActionOutdated.Refuses("the data on this board is not the data that the request was signed for")
	}
	return problem.Problem{}
}

// ActionInboxName is the file in the run directory in which the agent passes an action's [Envelope] to root.
// muster-action.path watches it.
const ActionInboxName = "action.json"

// ActionWithdrawnName is the file beside it with the [Envelope] of the action that the operator has withdrawn last.
const ActionWithdrawnName = "action-withdrawn.json"

// ActionRecordPath is the file of the [ActionRecord], in root's directory beside the agent's run directory. It need not
// survive a reboot, because no action does.
func ActionRecordPath(runDir string) string {
	return filepath.Join(filepath.Clean(runDir)+"-action", "record.json")
}

// ActionRecord is root's account of the actions of this boot. Everybody may read it.
type ActionRecord struct {
	Used []string `json:"used"` // the IDs of the actions that root has started
	Last Outcome  `json:"last"`
}

// Outcome is how far root has got with an action.
type Outcome struct {
	ID       string `json:"id"`
	Progress string `json:"progress,omitempty"` // the command's last line of output
	Ended    bool   `json:"ended,omitempty"`
	// Code is the command's exit code. Error and Hint are set unless it is 0.
	Code  int           `json:"code,omitempty"`
	Error string        `json:"error,omitempty"`
	Hint  problem.Steps `json:"hint,omitempty"`
}

// Refusal returns why root must not run a verified action in this boot, or no problem. It relies on nothing that the
// agent reports.
func (r ActionRecord) Refusal(a Action, id, boot string) problem.Problem {
	switch {
	case !a.Verb.NeedsRoot():
		return problem.RequestRefused.Found(fmt.Sprintf("internal error: root does not run %s", a.Verb))
	case boot == "":
		return problem.RequestRefused.Found("cannot read the kernel's boot ID, which is needed to verify the request. " +
			"Make sure that /proc is mounted")
	case a.Target.Boot != boot:
		return problem.ActionOutdated.Refuses("the request was signed for another board, or before this board's last boot")
	case slices.Contains(r.Used, id):
		return problem.ActionOutdated.Refuses("the signed request has already been used")
	}
	return problem.Problem{}
}
