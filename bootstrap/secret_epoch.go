package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Epoch is a board's progress in a secret rotation. A secret is named by the first 8 hex digits of its fingerprint. The
// zero value means unknown. The methods are pure and return the next epoch, which the caller must persist before acting
// on it.
type Epoch struct {
	Secret string `json:"secret" gossip:"8"` // name of the present secret
	Phase  Phase  `json:"phase,omitempty" gossip:"+"`
	// Next is the ID of the latest rotation: its number in 8 hex digits, followed by the next secret's name. It is ""
	// if there is none.
	Next string `json:"next,omitempty" gossip:"*"`
	// Finish says that the owner wants the present secret dropped as soon as all boards use the next one.
	Finish bool `json:"finish,omitempty"`
}

// Phase says which secrets a board accepts and uses. Boards in adjacent phases can talk to each other in gossip and in
// etcd; boards two phases apart cannot.
type Phase int

// The phases, in their order. After PhaseSpeaks comes PhaseAlone with the next secret.
const (
	PhaseAlone  Phase = iota // accepts only the present secret; the next one may be on disk
	PhaseHears               // accepts both secrets, and uses the present one
	PhaseSpeaks              // accepts both secrets, and uses the next one
)

// noSecret is the secret name in a rotation ID that cancels the previous rotation.
const noSecret = "--------"

// Coming returns the name of the next secret, or "".
func (e Epoch) Coming() string {
	if name := e.Next[min(len(e.Next), len(noSecret)):]; name != noSecret {
		return name
	}
	return ""
}

// Open reports whether a rotation is in progress.
func (e Epoch) Open() bool { return e.Coming() != "" }

// Used names the secret that gossip is encrypted with.
func (e Epoch) Used() string {
	if e.Phase == PhaseSpeaks {
		return e.Coming()
	}
	return e.Secret
}

// Behind returns the epoch at which a board that missed a rotation continues. other is a peer's epoch, and replaced is
// the ID of the rotation in which that peer replaced this board's secret, or "". The result is false if the board
// missed nothing: the others wait for every board that they see.
func (e Epoch) Behind(other Epoch, replaced string) (Epoch, bool) {
	switch {
	case replaced != "":
		return Epoch{Secret: Epoch{Next: replaced}.Coming()}, true
	case other.Phase == PhaseSpeaks && other.Secret == e.Used() && e.Phase != PhaseHears:
		return other, true
	}
	return e, false
}

// Trusts names the secrets whose certificates are accepted. etcd must restart when they change, because it reads its
// CAs only once (v3.7.5 client/pkg/transport/listener.go).
func (e Epoch) Trusts() string {
	if e.Phase == PhaseAlone {
		return e.Secret
	}
	return e.Secret + "," + e.Coming()
}

// WithNext makes secret the next one; "" cancels the pending one. The higher rotation number wins, so a board never
// returns to a secret that it has dropped, and a stale view never overestimates a peer's progress.
func (e Epoch) WithNext(secret string) Epoch {
	if secret == "" {
		secret = noSecret
	}
	before, _ := strconv.ParseUint(e.Next[:min(len(e.Next), len(noSecret))], 16, 32) // "" parses as 0
	e.Next, e.Finish = fmt.Sprintf("%08x%.8s", before+1, secret), false
	return e
}

// AdoptNext adopts the rotation ID next, received from another board.
func (e Epoch) AdoptNext(next string) Epoch {
	e.Next, e.Finish = next, false
	return e
}

// Further returns the epoch of the next phase.
func (e Epoch) Further() Epoch {
	if e.Phase == PhaseSpeaks {
		return Epoch{Secret: e.Coming()}
	}
	e.Phase++
	return e
}

// ahead returns by how many phases o is ahead of e. related is false if they share no secret.
func (e Epoch) ahead(o Epoch) (phases int, related bool) {
	switch {
	case o.Secret == e.Secret && (o.Next == e.Next || o.Phase == PhaseAlone || e.Phase == PhaseAlone):
		return int(o.Phase - e.Phase), true
	case o.Secret != "" && o.Secret == e.Coming():
		return int(o.Phase-e.Phase) + 3, true
	case e.Secret != "" && e.Secret == o.Coming():
		return int(o.Phase-e.Phase) - 3, true
	}
	return 0, false
}

func (e Epoch) String() string {
	return e.Secret + strings.Repeat("+", int(e.Phase)) + strings.TrimSpace(" "+e.Next)
}

// Secrets is a board's view of the fleet's secrets.
type Secrets struct {
	Epoch Epoch `json:"Epoch"` // as stored on disk
	// Runs is the [Epoch.Trusts] that the running etcd was started with; "" if none runs or etcd uses no TLS.
	Runs string `json:"Runs"`
	// Late says that a peer shows this board's secret as replaced, and that this board has obtained the next one.
	Late bool `json:"Late"`
	// Only lists the IDs of the boards that may receive the next secret after an expulsion, including this one; nil:
	// all.
	Only []string `json:"Only"`
	// Strange lists the IDs of boards in whose name the next secret was requested without their key.
	Strange []string `json:"Strange"`
	// Left says that a peer shows this board's secret as replaced, and that the next one is unobtainable: this board
	// was expelled, or was off during an expulsion.
	Left bool `json:"Left"`
	// Looks says that nearby boards have not had time yet to report a replaced secret.
	Looks bool `json:"Looks"`
	// Replaced says that the present secret has replaced another one on this board.
	Replaced bool `json:"Replaced"`
}

// everRotated reports whether the secret has been rotated. The fleet then has a cluster, and must never found another.
func (s Secrets) everRotated() bool { return s.Replaced || s.Epoch.Phase != PhaseAlone }

// getsNext reports whether a board may receive the next secret.
func (s Secrets) getsNext(board string) bool { return s.Only == nil || slices.Contains(s.Only, board) }

// settled reports whether the running etcd, if any, trusts the CAs of the present epoch.
func (s Secrets) settled() bool { return s.Runs == "" || s.Runs == s.Epoch.Trusts() }
