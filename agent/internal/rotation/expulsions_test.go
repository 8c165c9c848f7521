package rotation

import (
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/discovery"
	"muster/internal/wholefile"
	"muster/profiles"
)

// follower takes one board through changes of the secret.
type follower struct {
	*Rotator
	t *testing.T
}

func (f *follower) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// change adopts the rotation to a next secret, and advances by some phases. The third one ends the former secret.
func (f *follower) change(next *profiles.Profile, only map[string][]byte, phases int) {
	f.t.Helper()
	f.must(f.enter(f.Epoch().WithNext(next.SecretName()), next.Secret, only))
	for range phases {
		f.must(f.Advance())
	}
}

func (f *follower) stop() {
	f.t.Helper()
	f.must(f.enter(f.Epoch().WithNext(""), profiles.Secret{}, f.secrets.Only))
}

// catchUp follows the beacon of another board.
func (f *follower) catchUp(other *follower) {
	f.t.Helper()
	f.must(f.CatchUp([]discovery.ReceivedBeacon{{Cluster: "lab", Replaced: other.Gossip().Replaced}}, func() {}))
	if f.Epoch() != other.Epoch() {
		f.t.Fatalf("caught up to %v, and not to %v", f.Epoch(), other.Epoch())
	}
}

func TestExpulsions(t *testing.T) {
	var p [3]*profiles.Profile
	for i := range p {
		secret, _ := profiles.NewSecret(nil)
		p[i] = &profiles.Profile{Cluster: "lab", Secret: secret}
	}
	first, second := p[0].SecretName(), p[1].SecretName()
	staying := map[string][]byte{"a": nil, "b": nil}
	for name, c := range map[string]struct {
		story func(board, other *follower)
		want  []string
	}{
		"a rotation":          {func(b, _ *follower) { b.change(p[1], nil, 3) }, nil},
		"an expulsion":        {func(b, _ *follower) { b.change(p[1], staying, 3) }, []string{first}},
		"an unfinished one":   {func(b, _ *follower) { b.change(p[1], staying, 2) }, nil},
		"two":                 {func(b, _ *follower) { b.change(p[1], staying, 3); b.change(p[2], staying, 3) }, []string{second, first}},
		"after a rotation":    {func(b, _ *follower) { b.change(p[1], nil, 3); b.change(p[2], staying, 3) }, []string{second}},
		"before a rotation":   {func(b, _ *follower) { b.change(p[1], staying, 3); b.change(p[2], nil, 3) }, []string{first}},
		"a stopped expulsion": {func(b, _ *follower) { b.change(p[1], staying, 0); b.stop(); b.change(p[2], nil, 3) }, nil},
		"off while it was stopped and a rotation ended": {func(b, other *follower) {
			b.change(p[1], staying, 0)
			other.change(p[2], nil, 3)
			b.catchUp(other)
		}, nil},
		"off while it was stopped and a rotation began": {func(b, other *follower) {
			b.change(p[1], staying, 0)
			other.change(p[2], nil, 2)
			b.catchUp(other)
			b.must(b.Advance())
		}, nil},
		"off while it ended and a rotation ended": {func(b, other *follower) {
			b.change(p[1], staying, 2)
			other.change(p[1], staying, 3)
			other.change(p[2], nil, 3)
			b.catchUp(other)
		}, []string{first}},
		"off while it ended and a rotation began": {func(b, other *follower) {
			b.change(p[1], staying, 2)
			other.change(p[1], staying, 3)
			other.change(p[2], nil, 2)
			b.catchUp(other)
			b.must(b.Advance())
		}, []string{first}},
		"a secret by hand during an expulsion": {func(b, _ *follower) {
			b.change(p[1], staying, 2)
			b.must(statedir.BringSecret(b.dir.Path(""), p[0].Fleet(), p[2], wholefile.Private()))
		}, nil},
		"a secret by hand after an expulsion": {func(b, _ *follower) {
			b.change(p[1], staying, 3)
			b.must(statedir.BringSecret(b.dir.Path(""), p[0].Fleet(), p[2], wholefile.Private()))
		}, []string{first}},
	} {
		t.Run(name, func(t *testing.T) {
			start := func(dir *statedir.Dir) *follower {
				r, err := Open(dir, p[0], nil, savingHost{}, zerolog.Nop())
				if err != nil {
					t.Fatal(err)
				}
				return &follower{r, t}
			}
			dir := keyDir(t)
			c.story(start(dir), start(keyDir(t)))
			if got := start(dir).Expulsions(); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
