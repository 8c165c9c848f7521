package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Epoch is how far a board is from one secret of its fleet to the next. Secrets are named by the first 8 hex digits of
// their fingerprints. The zero value is not known. Its steps are pure, and return the next epoch; whoever takes one
// writes it to the disk first.
type Epoch struct {
	Secret string `json:"secret" badge:"8"` // names the present one
	Phase  Phase  `json:"phase,omitempty" badge:"+"`
	// Next is the order by which the next secret was drawn, 8 hex digits, and its name; "" none was.
	Next string `json:"next,omitempty" badge:"*"`
	// Finish says that the owner wants the present secret to be gone as soon as all boards use the next one.
	Finish bool `json:"finish,omitempty"`
}

// Phase is what a board does with two secrets. Boards whose phases are neighbours understand each other in gossip and
// in etcd; boards that are two phases apart do not.
type Phase int

// The phases, in their order. After PhaseSpeaks comes PhaseAlone with the next secret.
const (
	PhaseAlone  Phase = iota // only the present secret is understood; the next one may lie on the disk
	PhaseHears               // both are understood, and the present one is used
	PhaseSpeaks              // both are understood, and the next one is used
)

// noSecret is the name in an order that calls the one before off.
const noSecret = "--------"

// Coming names the next secret; "" none is to come.
func (e Epoch) Coming() string {
	if name := e.Next[min(len(e.Next), len(noSecret)):]; name != noSecret {
		return name
	}
	return ""
}

// Open reports whether the secret is being changed.
func (e Epoch) Open() bool { return e.Coming() != "" }

// Used names the secret that gossip is encrypted with.
func (e Epoch) Used() string {
	if e.Phase == PhaseSpeaks {
		return e.Coming()
	}
	return e.Secret
}

// Behind is where a board goes on that was left behind, by what another board shows: its epoch, and the order by which
// it has replaced the secret that this board uses, "" if it has not. It is false for a board that was not: the others
// waited for every one that they saw.
func (e Epoch) Behind(other Epoch, replaced string) (Epoch, bool) {
	switch {
	case replaced != "":
		return Epoch{Secret: Epoch{Next: replaced}.Coming()}, true
	case other.Phase == PhaseSpeaks && other.Secret == e.Used() && e.Phase != PhaseHears:
		return other, true
	}
	return e, false
}

// Trusts names the secrets whose certificates are taken. etcd has to restart when that changes: it reads its
// authorities once (v3.7.3 client/pkg/transport/listener.go).
func (e Epoch) Trusts() string {
	if e.Phase == PhaseAlone {
		return e.Secret
	}
	return e.Secret + "," + e.Coming()
}

// Order makes a secret the next one, or with "" calls off the one that was to come. Of two orders the higher one
// counts, so that a board never comes back to a secret that it has given up: what is known of another board may be old,
// and must never be more than what is so.
func (e Epoch) Order(secret string) Epoch {
	if secret == "" {
		secret = noSecret
	}
	before, _ := strconv.ParseUint(e.Next[:min(len(e.Next), len(noSecret))], 16, 32) // "" is 0
	e.Next, e.Finish = fmt.Sprintf("%08x%.8s", before+1, secret), false
	return e
}

// Ordered takes the next secret that another board has told of.
func (e Epoch) Ordered(next string) Epoch {
	e.Next, e.Finish = next, false
	return e
}

// Further is the phase after this one.
func (e Epoch) Further() Epoch {
	if e.Phase == PhaseSpeaks {
		return Epoch{Secret: e.Coming()}
	}
	e.Phase++
	return e
}

// ahead is by how many phases another board is further than this one; false if the two have no secret in common.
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

// Secrets is what a board knows of the secrets of its fleet.
type Secrets struct {
	Epoch Epoch `json:"Epoch"` // that it is in, by its disk
	// Runs is what its running etcd was started to trust: see [Epoch.Trusts]. "" where none runs, or where etcd does
	// without certificates.
	Runs string `json:"Runs"`
	// Late says that another board shows that the secret which this one uses was replaced, and that this one has the
	// next.
	Late bool `json:"Late"`
	// Only are the IDs of the boards that may follow to the next secret, this one included, where its owner has
	// expelled others; nil: all.
	Only []string `json:"Only"`
	// Strange are the IDs of boards in whose names somebody has asked for the next secret without their keys.
	Strange []string `json:"Strange"`
	// Left says that another board shows that the secret which this one uses was replaced, and that nothing leads to
	// the next: this board was expelled, or off while another one was.
	Left bool `json:"Left"`
	// Looks says that boards nearby which could tell that the secret was replaced have had no time to do so.
	Looks bool `json:"Looks"`
	// Replaced says that the present secret has replaced another one on this board.
	Replaced bool `json:"Replaced"`
}

// later reports whether the fleet had a cluster before this board had its present secret: it never founds another one.
func (s Secrets) later() bool { return s.Replaced || s.Epoch.Phase != PhaseAlone }

// follows reports whether a board may have the next secret.
func (s Secrets) follows(board string) bool { return s.Only == nil || slices.Contains(s.Only, board) }

// settled reports whether what runs here trusts what the epoch says.
func (s Secrets) settled() bool { return s.Runs == "" || s.Runs == s.Epoch.Trusts() }
