package debstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"muster/agent/internal/peer"
	"muster/agent/internal/wake"
	"muster/internal/problem"
	"muster/internal/signed"
)

const (
	// maxPiece fits gossip's limit of 512 KiB in base64. A stream has seconds to arrive, so on a slow link the fetcher
	// asks for less.
	maxPiece = 256 << 10
	minPiece = 16 << 10
)

// fetchTiming holds the timing of a download.
type fetchTiming struct {
	answer   time.Duration // the wait for one piece
	retry    time.Duration // after all sources were asked in vain; it doubles
	longest  time.Duration // of those pauses
	patience time.Duration // without a piece, until Trouble says so
}

var usualTiming = fetchTiming{answer: 8 * time.Second, retry: 250 * time.Millisecond, longest: 30 * time.Second,
	patience: time.Minute}

// pieces has few workers, because the pieces on their way out share the link with etcd.
var pieces = peer.Kind[piece]{Key: "parcel", Field: "parcel", Workers: 2}

// piece is a request for a part of a package, or the answer.
type piece struct {
	SHA256 string `json:"sha256"`
	Offset int64  `json:"offset"`
	Want   int    `json:"want,omitempty"` // bytes; 0 in an answer
	Data   []byte `json:"data,omitempty"` // none in an answer: the board lacks the package
}

func (p piece) Call() (id string, isAnswer bool) {
	return fmt.Sprint(p.SHA256, "/", p.Offset), p.Want <= 0
}

func (s *Store) current() Plan {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.plan
}

// serve answers a request. The other board asks again if the answer is lost.
func (s *Store) serve(to string, p piece) {
	_ = s.router.Send(to, pieces, piece{SHA256: p.SHA256, Offset: p.Offset, Data: s.read(p)})
}

// read returns the bytes that another board wants, but only from the packages of the signed upgrade.
func (s *Store) read(want piece) []byte {
	keep := s.current().Keep
	i := slices.IndexFunc(keep, func(p signed.Package) bool { return p.SHA256 == want.SHA256 })
	if i < 0 || !s.check(keep[i]) {
		return nil
	}
	f, err := os.Open(s.path(keep[i]))
	if err != nil {
		return nil
	}
	defer f.Close()
	data := make([]byte, min(want.Want, maxPiece))
	n, _ := f.ReadAt(data, want.Offset)
	return data[:n]
}

// fetch tries to get a package until it is here or ctx ends.
func (s *Store) fetch(ctx context.Context, p signed.Package) {
	// The pauses grow beyond the usual, because each attempt writes the whole file to the card.
	for pause := s.timing.retry; ctx.Err() == nil && !s.check(p); pause = min(2*pause, 120*s.timing.longest) {
		err := s.Put(p, &download{ctx: ctx, store: s, of: p, size: maxPiece})
		switch {
		case err == nil || ctx.Err() != nil:
			continue
		case errors.Is(err, signed.ErrMismatch):
			s.setTrouble(errors.New("the copy of " + p.Name() + " from the other boards does not match its signed " +
				"checksum, and is being downloaded again"))
		default:
			s.setTrouble(problem.PackageNotStored.Err("cannot save the package (" + err.Error() + ")"))
		}
		wake.Sleep(ctx, pause)
	}
	s.setTrouble(nil)
}

// download reads a package from other boards. It stays with a board while that one answers.
type download struct {
	ctx    context.Context
	store  *Store
	of     signed.Package
	offset int64 // of the next piece
	size   int   // of the next piece
	unread []byte
	source string
}

func (d *download) Read(into []byte) (int, error) {
	if len(d.unread) == 0 && d.offset >= d.of.Size {
		return 0, io.EOF
	}
	if len(d.unread) == 0 {
		if d.unread = d.next(); len(d.unread) == 0 {
			return 0, d.ctx.Err()
		}
		d.offset += int64(len(d.unread))
	}
	n := copy(into, d.unread)
	d.unread = d.unread[n:]
	return n, nil
}

// next returns the next piece; nil only if the context has ended.
func (d *download) next() []byte {
	s, since, overdue := d.store, time.Now(), false
	for pause := s.timing.retry; d.ctx.Err() == nil; pause = min(2*pause, s.timing.longest) {
		sources := slices.Clone(s.current().Sources)
		rand.Shuffle(len(sources), func(i, j int) { sources[i], sources[j] = sources[j], sources[i] })
		if i := slices.Index(sources, d.source); i > 0 {
			sources[0], sources[i] = sources[i], sources[0]
		}
		for _, d.source = range sources {
			if data := d.ask(); len(data) > 0 {
				if overdue {
					s.setTrouble(nil)
				}
				return data
			}
		}
		if overdue = time.Since(since) >= s.timing.patience; overdue {
			s.setTrouble(problem.PackageNotSent.Err("none of the online boards can provide the package " + d.of.Name()))
		}
		wake.Sleep(d.ctx, pause)
	}
	return nil
}

// ask requests the next piece from the present source.
func (d *download) ask() []byte {
	if d.ctx.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(d.ctx, d.store.timing.answer)
	defer cancel()
	p, err := d.store.router.Call(ctx, d.source, pieces, piece{SHA256: d.of.SHA256, Offset: d.offset, Want: d.size})
	if errors.Is(err, peer.ErrUnanswered) {
		d.size = max(d.size/2, minPiece)
	}
	return p.Data
}
