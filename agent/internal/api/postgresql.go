package api

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/rs/zerolog"

	"muster/agent/internal/databasewatch"
	"muster/agent/postgresql/decision"
	"muster/bootstrap"
)

// NewDatabaseWatch returns the part that follows the fleet's PostgreSQL.
func (s *Server) NewDatabaseWatch(ownsHost bool, log zerolog.Logger) *databasewatch.Watch {
	return databasewatch.New(databasewatch.Config{
		Look: func() (databasewatch.Surroundings, bool) {
			v := s.Current()
			if v == nil || v.Profile == nil || v.Gossip == nil {
				return databasewatch.Surroundings{}, false
			}
			return databasewatch.Surroundings{Fleet: v.databaseFleet(), Target: v.Target, Password: v.Issuer.KeptPassword}, true
		},
		Tell:     func(board string, m databasewatch.Message) { s.router.Post(board, databasewatch.Messages, m) },
		OwnsHost: ownsHost,
		Log:      log,
	})
}

func (v *View) databaseFleet() decision.Fleet {
	s, names := v.State, bootstrap.BoardNames(v.State)
	f := decision.Fleet{Self: s.Self.ID, Left: s.Disk.Intent.Do == bootstrap.IntentLeft, Expected: v.Profile.Boards,
		Expulsions: v.Expulsions, Rotating: bootstrap.Rotates(s),
		Boards: []decision.Board{{ID: s.Self.ID, Name: names[s.Self.ID], Address: s.Self.Address, Online: true}}}
	if v.Backups != nil {
		f.Origin, _ = json.Marshal(v.Backups.Origin()) // encoding strings cannot fail
	}
	for _, p := range v.Peers {
		if !p.Left {
			f.Boards = append(f.Boards,
				decision.Board{ID: p.ID, Name: cmp.Or(names[p.ID], p.Name), Address: p.Address, Online: p.Alive})
		}
	}
	slices.SortFunc(f.Boards, func(a, b decision.Board) int { return cmp.Compare(a.ID, b.ID) })
	return f
}
