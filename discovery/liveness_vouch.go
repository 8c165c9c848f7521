package discovery

import (
	"encoding/binary"
	"hash/fnv"
	"net/netip"
	"slices"
	"strings"
)

// Of 200 boards that are switched on together, each would have to ask 199. Instead it asks some at a time, and the
// answer names the others that have answered the one who was asked. That is as hard to forge as their own answer:
// whoever can write it has the secret, and it repeats a fresh question.

const (
	// maxAsking is how many boards are asked at a time, each for up to proofFirst. A smaller fleet needs nobody to
	// vouch.
	maxAsking = 8
	// vouchSize is the size of one voucher, and maxVouchers as many as fit a packet of an Ethernet.
	vouchSize   = 16
	maxVouchers = 75
)

// voucher says that a node lives, and that its metadata has this sequence number or a higher one.
type voucher struct {
	digest uint64
	seq    uint64
}

// add appends the bytes that stand for it.
func (one voucher) add(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, one.digest), one.seq)
}

// digestOf is short for a node in one life. It protects from nobody: gossip is encrypted.
func digestOf(name, life string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	h.Write([]byte(life))
	return h.Sum64()
}

// vouchers are for the living nodes that have answered, or that others vouched for.
func (v *view) vouchers() (all []voucher) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, p := range v.entries {
		if p.Alive && v.proves[p.Board] && !v.graves[name] {
			all = append(all, voucher{digestOf(name, p.Life), p.Seq})
		}
	}
	return all
}

// mustAnswer reports whether a voucher is not enough for a node. The others vouch for one until gossip buries it, some
// ten seconds after it has gone. For so long this board would keep its etcd down, for a twin that is its own past or
// for the word of a dead voter. And what this board has seen itself counts more than what they say.
func (v *view) mustAnswer(name string, asked *shown) bool {
	_, here, _ := strings.Cut(v.name, "@")
	_, there, _ := strings.Cut(name, "@")
	return asked.metadata.Board == v.board || asked.metadata.hasMember || there == here || asked.another.Board != "" ||
		asked.twoLives
}

// urgent is mustAnswer for a node that has just been shown.
func (v *view) urgent(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.shown[name] != nil && v.mustAnswer(name, v.shown[name])
}

// vouched records the metadata of nodes that are to be asked and that another board vouches for. It reports whether
// there were any. Metadata that is older than what that board has seen may be a replay, so such a node is still asked.
func (v *view) vouched(list []voucher) (news bool) {
	seq := make(map[uint64]uint64, len(list))
	for _, one := range list {
		seq[one.digest] = one.seq
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, asked := range v.shown {
		if least, known := seq[asked.digest]; known && asked.metadata.Seq >= least && !v.mustAnswer(name, asked) {
			news = v.believe(name, asked.metadata) || news
		}
	}
	return news
}

// vouch tells who asked which other boards live, in as many datagrams as that takes.
func (l *liveness) vouch(from string, at netip.AddrPort, question []byte) {
	for some := range slices.Chunk(l.view.vouchers(), maxVouchers) {
		payload := slices.Clone(question)
		for _, one := range some {
			payload = one.add(payload)
		}
		if err := l.post(at, nodeName(from, at), false, frameOf(frameVouch, l.board, l.self,
			payload)); err != nil {
			l.bridge.log.Trace().Err(err).Str("board", from).Msg("could not tell a board which other boards are " +
				"online, so it will check them itself")
		}
	}
}

// hearVouch takes in for whom a board vouches that was asked just now.
func (l *liveness) hearVouch(payload []byte) error {
	if len(payload) < nonceSize || (len(payload)-nonceSize)%vouchSize != 0 {
		return errQuestion
	}
	l.mu.Lock()
	_, asked := l.questions[nonce(payload[:nonceSize])]
	l.mu.Unlock()
	if !asked {
		return nil
	}
	var list []voucher
	for one := range slices.Chunk(payload[nonceSize:], vouchSize) {
		list = append(list, voucher{binary.BigEndian.Uint64(one), binary.BigEndian.Uint64(one[8:])})
	}
	if l.view.vouched(list) {
		l.news()
	}
	return nil
}
