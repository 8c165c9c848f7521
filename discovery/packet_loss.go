package discovery

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"muster/internal/packetloss"
)

const (
	// A train is a row of echoes that are sent once each. A short one only tells whether a long one is needed.
	shortTrain, longTrain = 30, 100
	trainGap              = 5 * time.Millisecond
	// linkWitnesses bounds the boards against which this board's link is counted.
	linkWitnesses = 4
	linkRest      = 5 * time.Second
)

// Loss returns the percentage of round trips to a board that fail now, or false if that cannot be told. It takes up to
// two seconds.
func (g *Gossip) Loss(ctx context.Context, board string, at netip.AddrPort) (percent int, known bool) {
	if t := g.train(ctx, board, at, shortTrain); t.Answered() == 0 || t.Answered() == len(t) {
		return t.Loss()
	}
	return g.train(ctx, board, at, longTrain).Loss()
}

func (g *Gossip) train(ctx context.Context, board string, at netip.AddrPort, length int) packetloss.Train {
	var waiting sync.WaitGroup
	t := make(packetloss.Train, length)
	open, end := context.WithCancel(ctx)
	defer end()
	for i := range t {
		id, answered, forget := g.echoes.expect()
		sent := time.Now()
		_ = g.liveness.post(at, nodeName(board, at), false, g.echoFrame(echo{Ask: id}, 0)) // then it is lost
		waiting.Go(func() {
			defer forget()
			select {
			case <-answered:
				t[i] = max(time.Since(sent), 1)
			case <-open.Done():
			}
		})
		if !sleep(ctx, trainGap) {
			break
		}
	}
	defer time.AfterFunc(2*packetloss.Late, end).Stop()
	if waiting.Wait(); ctx.Err() != nil {
		return nil
	}
	return t
}

// linkWatch rates this board's own link. It sends nothing until gossip has lost probes to two different boards.
type linkWatch struct {
	due chan struct{}

	mu     sync.Mutex
	missed string // the node of the last lost probe
	rating packetloss.Rating
}

func (w *linkWatch) miss(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.missed != "" && w.missed != node {
		poke(w.due)
	}
	w.missed = node
}

// Link reports what is known of this board's link. Loss is found unasked; that the link is sound, only while wanted.
func (g *Gossip) Link(wanted bool) (sound, lossy bool) {
	w := &g.link
	w.mu.Lock()
	defer w.mu.Unlock()
	if wanted {
		poke(w.due)
	} else if w.rating == packetloss.Sound {
		w.rating = packetloss.Unknown
	}
	return w.rating == packetloss.Sound, w.rating == packetloss.Lossy
}

func (g *Gossip) watchLink(ctx context.Context) {
	w := &g.link
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.due:
		}
		counts := g.countLink(ctx)
		w.mu.Lock()
		before := w.rating
		w.rating = before.Next(counts)
		if w.rating >= packetloss.Suspect {
			poke(w.due)
		}
		if w.rating != before {
			g.signal()
		}
		w.mu.Unlock()
		sleep(ctx, linkRest)
	}
}

// countLink returns the loss on the paths to some living boards. One good path clears this board, and ends the count.
func (g *Gossip) countLink(ctx context.Context) (percents []int) {
	g.mu.Lock()
	member := g.metadata.hasMember
	g.mu.Unlock()
	if !member && g.config.Expected > largeFleet {
		return nil // hundreds of standbys would add to an overload
	}
	peers, asked := g.view.read(), 0
	for _, i := range rand.Perm(len(peers)) {
		if p := peers[i]; p.Alive && asked < linkWitnesses {
			asked++
			if n, known := g.train(ctx, p.Board, netip.AddrPortFrom(p.Address, uint16(p.Port)), longTrain).Loss(); known {
				if percents = append(percents, n); n < packetloss.Low {
					break
				}
			}
		}
	}
	return percents
}
