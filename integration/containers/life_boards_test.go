package containers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/integration/workload"
)

// The commands of a fleet's life that add, remove or replace boards.

const joinScript = "agent join --profile /root/join.yaml"

// handProfile takes the fleet's present profile to a board.
func (l *life) handProfile(to *Board) {
	profile := must(l.t, l.other(to), "sh", "-ec", "rm -f /run/p; agent profile show --join-only --out /run/p >&2; cat /run/p")
	to.WriteFile("/root/join.yaml", []byte(profile+"\n"), 0o600)
}

func hasJoined(b *Board) func(context.Context) error {
	return func(ctx context.Context) error {
		s, err := view(ctx, b)
		if err == nil && !s.Quorum() {
			err = fmt.Errorf("it says %v", s)
		}
		return err
	}
}

// newCard adds the sixth board, and later flashes one anew.
func (l *life) newCard(on *Board) lifeCommand {
	if last := l.Board(6); !slices.Contains(l.in, last) {
		on, l.in = last, slices.Clone(l.all)
	}
	on.wired.Unplug()
	l.flash(on)
	on.wired.Plug()
	l.handProfile(on)
	return lifeCommand{on: on, script: joinScript, holds: hasJoined(on), impairs: true}
}

func (l *life) leaveAndReturn(on *Board) lifeCommand {
	l.handProfile(on)
	return lifeCommand{on: on, script: "agent leave --yes; " + joinScript, holds: hasJoined(on), impairs: true}
}

// lose switches boards off for good. The function that it returns puts new cards into them.
func (l *life) lose(boards ...*Board) (replace func()) {
	l.in = slices.DeleteFunc(slices.Clone(l.in), func(b *Board) bool { return slices.Contains(boards, b) })
	for _, b := range boards {
		l.note("%s is lost", b.Hostname())
		l.cutPower(b)
	}
	if slices.Contains(boards, l.leader) {
		l.leader = l.in[0]
	}
	return func() {
		for _, b := range boards {
			l.flash(b)
			b.wired.Plug()
			l.handProfile(b)
			must(l.t, b, "sh", "-c", joinScript)
			l.in = append(l.in, b)
		}
	}
}

func (l *life) expel(lost *Board) lifeCommand {
	secret := func(ctx context.Context) (string, error) {
		s, err := view(ctx, l.in[0])
		if err != nil {
			return "", err
		}
		return s.Fleet.Secret.Name, nil
	}
	before, err := secret(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	c := lifeCommand{on: l.other(lost), script: "agent expel " + lost.Hostname() + " --yes", then: l.lose(lost), impairs: true}
	// The writer's certificate ends with the secret.
	from := time.Now()
	c.holds = func(ctx context.Context) error {
		l.excused = append(l.excused, workload.Span{From: from, To: time.Now()})
		if now, err := secret(ctx); err != nil || now == before {
			return errors.Join(err, errors.New("the fleet has the same secret"))
		}
		return l.secretIs("settled")(ctx)
	}
	return l.withOut(c)
}

// forget is refused until the dead board's member has been replaced.
func (l *life) forget(dead *Board) lifeCommand {
	name := dead.Hostname()
	return lifeCommand{on: l.desk(l.other(dead)), then: l.lose(dead), impairs: true,
		script: "until agent forget " + name + "; do ((SECONDS < 400)); sleep 20; done",
		// Status rightly warns if the profile's zones still name the board.
		holds: l.onAll(`status=$(agent status -v | grep -v 'names in the profile do not match'); ! grep -w ` + name +
			` <<<"$status"`)}
}

// recoverQuorum follows the loss of both followers. The leader has every acknowledged write.
func (l *life) recoverQuorum(on *Board) lifeCommand {
	s, err := view(l.t.Context(), on)
	if err != nil {
		l.t.Fatal(err)
	}
	var lost []*Board
	var gone []string
	for _, listed := range s.Boards {
		if i := slices.IndexFunc(l.in, func(b *Board) bool { return b.Hostname() == listed.Name }); i >= 0 &&
			listed.Alive && listed.Role == "voter" && listed.Name != s.Leader() {
			lost, gone = append(lost, l.in[i]), append(gone, "--gone "+listed.Name)
		}
	}
	from, replace := time.Now(), l.lose(lost...)
	if slices.Contains(lost, on) {
		on = l.in[0]
	}
	return lifeCommand{on: l.desk(on), vital: true,
		script: fmt.Sprintf("until agent recover %s --yes; do ((SECONDS < 60)); sleep 10; done", strings.Join(gone, " ")),
		holds:  l.onAll("agent etcdctl put probe x"),
		then: func() {
			l.excused = append(l.excused, workload.Span{From: from, To: time.Now()})
			replace()
		}}
}
