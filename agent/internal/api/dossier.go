package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/bugreport"
	"muster/internal/format"
	"muster/internal/settings"
)

const (
	// dossierTimeout covers a status without a quorum, and a send in each direction.
	dossierTimeout = 10 * time.Second
	// maxCompiling bounds the dossiers that a board compiles for others at a time.
	maxCompiling = 4
)

// DossierMessage asks a board for its dossier, or brings it. A dossier is bounded by the log and the events, far below
// the 20 MiB that memberlist takes in a stream.
type DossierMessage struct {
	Number  uint64          `json:"number"`
	Dossier json.RawMessage `json:"dossier,omitempty"` // missing in a question
}

// dossiers holds the open questions, apart from those of the loop: a report asks many boards one by one.
type dossiers struct {
	open      sync.Map // dossierQuestion to chan json.RawMessage
	compiling atomic.Int32
}

type dossierQuestion struct {
	board  string
	number uint64
}

// Dossier implements control.Collector.
func (s *Server) Dossier(ctx context.Context, board string) (d control.Dossier, err error) {
	v, err := s.awaitView()
	if err != nil {
		return d, err
	}
	ctx, cancel := context.WithTimeout(ctx, dossierTimeout)
	defer cancel()
	var document json.RawMessage
	if board == v.State.Self.ID {
		document, err = s.ownDossier(ctx)
	} else {
		document, err = s.fetchDossier(ctx, v, board)
	}
	if err != nil {
		return d, err
	}
	return d, json.Unmarshal(document, &d)
}

func (s *Server) fetchDossier(ctx context.Context, v *View, board string) (json.RawMessage, error) {
	q, answer := dossierQuestion{board, rand.Uint64()}, make(chan json.RawMessage, 1)
	s.dossiers.open.Store(q, answer)
	defer s.dossiers.open.Delete(q)
	if err := v.sendDossier(board, DossierMessage{Number: q.number}); err != nil {
		return nil, err
	}
	select {
	case document := <-answer:
		return document, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("no answer within %v", dossierTimeout)
	}
}

// HearDossier takes another board's question or answer. It does not block.
func (s *Server) HearDossier(from string, m DossierMessage) {
	if m.Dossier != nil {
		if answer, open := s.dossiers.open.LoadAndDelete(dossierQuestion{from, m.Number}); open {
			answer.(chan json.RawMessage) <- m.Dossier
		}
		return
	}
	if s.dossiers.compiling.Add(1) > maxCompiling {
		s.dossiers.compiling.Add(-1)
		return
	}
	go func() {
		defer s.dossiers.compiling.Add(-1)
		ctx, cancel := context.WithTimeout(context.Background(), dossierTimeout)
		defer cancel()
		// If either step fails, the board that asked names this one as silent.
		if document, err := s.ownDossier(ctx); err == nil {
			_ = s.view.Load().sendDossier(from, DossierMessage{Number: m.Number, Dossier: document})
		}
	}()
}

func (v *View) sendDossier(board string, m DossierMessage) error {
	if v.Send == nil {
		return errors.New("this board does not take part in gossip")
	}
	// Older versions ignore a recall message of a kind that they do not know.
	payload, err := json.Marshal(struct {
		Recall  string         `json:"recall"`
		Dossier DossierMessage `json:"dossier"`
	}{"dossier", m})
	if err != nil {
		return err
	}
	return v.Send(board, format.Stamp(payload))
}

// ownDossier returns this board's dossier as JSON. It is scrubbed here, where the secrets are known.
func (s *Server) ownDossier(ctx context.Context) (json.RawMessage, error) {
	status, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	v := s.view.Load()
	d := control.Dossier{Versions: map[string]string{"agent": v.Version, "etcd": etcd.Version(), "go": runtime.Version(),
		"arch": runtime.GOOS + "/" + runtime.GOARCH}}
	if system := new(unix.Utsname); unix.Uname(system) == nil {
		d.Versions["kernel"] = unix.ByteSliceToString(system.Release[:])
	}
	if s.RecentLog != nil {
		d.Log = s.RecentLog()
	}
	var secrets []string
	if p := v.Profile; p != nil {
		_, secret, _ := strings.Cut(p.Secret.Reveal(), "-")
		d.Settings, secrets = settings.Of(p), []string{secret, p.PageToken()}
	}
	var failed [4]error
	var document []byte
	d.Status, failed[0] = json.Marshal(status)
	d.State, failed[1] = json.Marshal(v.State)
	d.Events, failed[2] = json.Marshal(s.EventLog.After(0))
	document, failed[3] = json.Marshal(d)
	return bugreport.ScrubJSON(document, secrets...), errors.Join(failed[:]...)
}
