package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/integration/boards"
)

// MemberList is what stock `etcdctl member list -w json` prints: the truth about who is a member, whatever the agents
// say.
type MemberList struct {
	Header struct {
		ClusterID uint64 `json:"cluster_id"`
	} `json:"header"`
	Members []ListedMember `json:"members"`
}

// Cluster is the cluster's ID, as the agents write it.
func (l MemberList) Cluster() string { return fmt.Sprintf("%x", l.Header.ClusterID) }

func (l MemberList) String() string {
	var parts []string
	for _, m := range l.Members {
		parts = append(parts, fmt.Sprintf("%x %q %v learner=%v", m.ID, m.Name, m.PeerURLs, m.IsLearner))
	}
	return "cluster " + l.Cluster() + ": " + strings.Join(parts, ", ")
}

// IDOf is the ID of the member at the board's present address, 0 if there is none.
func (l MemberList) IDOf(b *boards.Board) uint64 {
	for _, m := range l.Members {
		if slices.Contains(m.PeerURLs, PeerURL(b)) {
			return m.ID
		}
	}
	return 0
}

func (l MemberList) ids() []uint64 {
	var ids []uint64
	for _, m := range l.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	return ids
}

// ListedMember is one member of the list.
type ListedMember struct {
	ID         uint64   `json:"ID"`
	Name       string   `json:"name"` // "" until it has started
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
	IsLearner  bool     `json:"isLearner"`
}

func parseList(text string) (MemberList, error) {
	var l MemberList
	if err := json.Unmarshal([]byte(text), &l); err != nil {
		return l, fmt.Errorf("member list is no JSON: %w: %q", err, text)
	}
	return l, nil
}

// ReadMembers asks stock etcdctl on a board.
func ReadMembers(ctx context.Context, b *boards.Board) (MemberList, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	return listMembers(ctx, b, `vars=$(agent env) && eval "$vars"`, "")
}

// listMembers runs stock etcdctl after a shell command that exports its settings, and that gets arg as $1.
func listMembers(ctx context.Context, b *boards.Board, export, arg string) (MemberList, error) {
	stdout, stderr, code := b.Exec(ctx, "sh", "-c", export+" && exec etcdctl member list -w json", "sh", arg)
	if code != 0 {
		return MemberList{}, fmt.Errorf("member list on board %d: exit %d: %s", b.Index, code,
			strings.TrimSpace(stderr))
	}
	return parseList(stdout)
}

// MemberCondition judges a member list. nil: it is met.
type MemberCondition func(MemberList) error

// Members is the member list, of a cluster that has a quorum.
func (f *Fleet) Members(via *boards.Board) MemberList {
	f.T.Helper()
	return f.AwaitMembers("member list", via, func(MemberList) error { return nil })
}

// AwaitMembers waits until the member list, asked for on a board, meets all conditions.
func (f *Fleet) AwaitMembers(what string, via *boards.Board, want ...MemberCondition) MemberList {
	f.T.Helper()
	var list MemberList
	f.Eventually(what, func(ctx context.Context) (err error) {
		if list, err = ReadMembers(ctx, via); err != nil {
			return err
		}
		for _, met := range want {
			if err := met(list); err != nil {
				return err
			}
		}
		return nil
	})
	return list
}

// ThroughoutMembers wants every answer to meet the condition; a missing answer does not count.
func (f *Fleet) ThroughoutMembers(what string, span time.Duration, via *boards.Board, met MemberCondition) {
	f.T.Helper()
	answers, env := 0, ""
	f.watch(span, func() {
		ctx, cancel := context.WithTimeout(f.T.Context(), CallLimit)
		defer cancel()
		// To start the agent's command costs more than the question, so its answer is kept while it works.
		if env == "" {
			env, _, _ = via.Run(ctx, "env")
		}
		list, err := listMembers(ctx, via, `[ -n "$1" ] && eval "$1"`, env)
		if err != nil {
			env = ""
			return
		}
		if err := met(list); err != nil {
			f.T.Fatalf("%s: %v", what, err)
		}
		answers++
	})
	if answers == 0 {
		f.T.Fatalf("%s: no answer in %v", what, span)
	}
}

// RemoveMember removes the board's member by stock etcdctl through another board, and returns the list before. gone
// lets the board vanish before that.
func (f *Fleet) RemoveMember(b *boards.Board, gone bool) MemberList {
	f.T.Helper()
	via := Without(f.Running(), b)[0]
	before := f.Members(via)
	if before.IDOf(b) == 0 {
		f.T.Fatalf("board %d is no member: %v", b.Index, before)
	}
	if gone {
		boards.Vanish(b)
	}
	f.Eventually(fmt.Sprintf("member remove of board %d", b.Index), func(ctx context.Context) error {
		_, stderr, code := via.Exec(ctx, "sh", "-c",
			`vars=$(agent env) && eval "$vars" && exec etcdctl member remove "$1"`,
			"sh", fmt.Sprintf("%x", before.IDOf(b)))
		if list, err := ReadMembers(ctx, via); err == nil && list.IDOf(b) != before.IDOf(b) {
			return nil
		}
		return fmt.Errorf("exit %d: %s", code, stderr)
	})
	return before
}

// VotersAre wants so many members, all of them voters that have started.
func VotersAre(n int) MemberCondition {
	return func(l MemberList) error {
		for _, m := range l.Members {
			if m.IsLearner || m.Name == "" || len(m.ClientURLs) == 0 {
				return fmt.Errorf("%x is no voter that has started in %v", m.ID, l)
			}
		}
		if len(l.Members) != n {
			return fmt.Errorf("%d members, want %d: %v", len(l.Members), n, l)
		}
		return nil
	}
}

// ListsOnly wants one member at the present address of each of these boards, for peers and for clients, and no others.
func ListsOnly(on ...*boards.Board) MemberCondition {
	return func(l MemberList) error {
		want, clients := map[string]bool{}, map[string]bool{}
		for i, b := range on {
			want[PeerURL(b)], clients[ClientURLs(on)[i]] = true, true
		}
		for _, m := range l.Members {
			if len(m.PeerURLs) != 1 || !want[m.PeerURLs[0]] || len(m.ClientURLs) != 1 || !clients[m.ClientURLs[0]] {
				return fmt.Errorf("%x is at %v and %v, want one of %v: %v", m.ID, m.PeerURLs, m.ClientURLs, keys(want),
					l)
			}
			delete(want, m.PeerURLs[0])
		}
		if len(want) > 0 {
			return fmt.Errorf("nobody is at %v: %v", keys(want), l)
		}
		return nil
	}
}

// Lists wants a member at the address of a board, whatever else is listed.
func Lists(b *boards.Board) MemberCondition {
	return func(l MemberList) error {
		for _, m := range l.Members {
			if slices.Equal(m.PeerURLs, []string{PeerURL(b)}) {
				return nil
			}
		}
		return fmt.Errorf("nobody is at %s: %v", PeerURL(b), l)
	}
}

// ListsNot wants no member at the address of these boards.
func ListsNot(on ...*boards.Board) MemberCondition {
	return func(l MemberList) error {
		for _, b := range on {
			if id := l.IDOf(b); id != 0 {
				return fmt.Errorf("%x is at board %d: %v", id, b.Index, l)
			}
		}
		return nil
	}
}

// SameIDs wants the cluster ID and the member IDs of an earlier list, and no others.
func SameIDs(before MemberList) MemberCondition {
	return func(l MemberList) error {
		if l.Cluster() != before.Cluster() || !slices.Equal(l.ids(), before.ids()) {
			return fmt.Errorf("want the same IDs as in %v: %v", before, l)
		}
		return nil
	}
}

// ClusterIs wants the cluster ID kept.
func ClusterIs(id string) MemberCondition {
	return func(l MemberList) error {
		if l.Cluster() != id {
			return fmt.Errorf("want cluster %s: %v", id, l)
		}
		return nil
	}
}

// NewMember wants a member at the board's address with another ID than it had.
func NewMember(b *boards.Board, before MemberList) MemberCondition {
	return func(l MemberList) error {
		if id := l.IDOf(b); id == 0 || slices.Contains(before.ids(), id) {
			return fmt.Errorf("want a new member at board %d, is %x: %v", b.Index, id, l)
		}
		return nil
	}
}

// Learners wants so many learners in the list.
func Learners(n int) MemberCondition {
	return func(l MemberList) error {
		got := 0
		for _, m := range l.Members {
			if m.IsLearner {
				got++
			}
		}
		if got != n {
			return fmt.Errorf("%d learners, want %d: %v", got, n, l)
		}
		return nil
	}
}

func keys(m map[string]bool) []string {
	var list []string
	for k := range m {
		list = append(list, k)
	}
	slices.Sort(list)
	return list
}
