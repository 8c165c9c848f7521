package control

import (
	"context"
	"crypto/rand"
	"io"
	"time"
)

// packer returns one of the board's snapshots, compressed with gzip. If name is "", it takes a new one, which the board
// does not keep.
type packer = func(ctx context.Context, name string) (Snapshot, io.ReadSeekCloser, error)

// SnapshotOffer is a snapshot that is ready for [Client.Fetch].
type SnapshotOffer struct {
	Snapshot Snapshot `json:"snapshot"`
	File     Transfer `json:"file"` // compressed with gzip
}

// offerRequest has an ID from the client, so that a repeated request does not take a second snapshot. It becomes the
// ID of the transfer.
type offerRequest struct {
	ID   string `json:"id"`
	Name string `json:"name"` // as for a packer
}

// offerWait is how long a request waits for a snapshot that is not ready yet.
const offerWait = 10 * time.Second

// preparation is a snapshot that is being made ready. That takes minutes for a large database, so it does not depend on
// any connection.
type preparation struct {
	cancel func()
	expiry *time.Timer
	done   chan struct{} // closed when offer or err is set
	offer  SnapshotOffer
	err    error
}

// HandleSnapshotOffers serves [Client.OfferSnapshot]. Call [Server.HandleTransfers] first.
func (s *Server) HandleSnapshotOffers(pack packer) {
	s.Accept(prepareOffer, func(_ context.Context, r offerRequest) error {
		s.transfers.prepare(r, pack)
		return nil
	})
	s.Handle(getOffer, s.transfers.awaitOffer)
}

func (t *Transfers) prepare(r offerRequest, pack packer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.preparations[r.ID] != nil || t.files[r.ID] != nil {
		return
	}
	if t.preparations == nil {
		t.preparations = map[string]*preparation{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &preparation{cancel: cancel, done: make(chan struct{})}
	p.expiry = time.AfterFunc(transferLife, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.endPreparation(r.ID)
	})
	t.preparations[r.ID] = p
	go func() {
		defer close(p.done)
		var file io.ReadSeekCloser
		if p.offer.Snapshot, file, p.err = pack(ctx, r.Name); p.err != nil {
			return
		}
		if p.offer.File, p.err = t.offer(r.ID, file); ctx.Err() != nil {
			t.Release(r.ID)
		}
	}()
}

// endPreparation stops a preparation, if there is one, and leaves its file alone. The caller holds t.mu.
func (t *Transfers) endPreparation(id string) {
	if p := t.preparations[id]; p != nil {
		delete(t.preparations, id)
		p.expiry.Stop()
		p.cancel()
	}
}

// awaitOffer returns nil if the snapshot is not ready yet.
func (t *Transfers) awaitOffer(ctx context.Context, id string) (*SnapshotOffer, error) {
	t.mu.Lock()
	p := t.preparations[id]
	t.mu.Unlock()
	if p == nil {
		return nil, errNoTransfer
	}
	p.expiry.Reset(transferLife)
	ctx, cancel := context.WithTimeout(ctx, offerWait)
	defer cancel()
	select {
	case <-p.done:
		return &p.offer, p.err
	case <-ctx.Done():
		return nil, nil
	}
}

// OfferSnapshot asks the board to prepare a snapshot for [Client.Fetch], and waits for that as long as ctx allows, also
// across gaps in the connection. name is one of the board's snapshots, or "" for a new one.
func (c *Client) OfferSnapshot(ctx context.Context, name string) (SnapshotOffer, error) {
	request := offerRequest{ID: rand.Text(), Name: name}
	if err := c.AcrossGaps(ctx, func(ctx context.Context) error { return c.Send(ctx, prepareOffer, request) }); err != nil {
		return SnapshotOffer{}, err
	}
	var offer *SnapshotOffer
	for offer == nil {
		if err := c.AcrossGaps(ctx, func(ctx context.Context) (err error) {
			offer, err = c.Call(ctx, getOffer, request.ID)
			return err
		}); err != nil {
			c.Send(ctx, ReleaseTransfer, request.ID)
			return SnapshotOffer{}, err
		}
	}
	return *offer, nil
}
