package databasewatch

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
)

// loginRetry spaces the attempts, because etcd takes long over a password.
const loginRetry = 10 * time.Second

// loginKeeper puts Patroni's etcd user back. A recovery from another fleet's snapshot lacks it, and earlier releases gave
// it only Patroni's own keys.
type loginKeeper struct {
	tried   time.Time
	busy    atomic.Bool
	running sync.WaitGroup
}

// keep works in the background. user is the one that the service cannot use, or "". The service cannot gain anything by
// naming another: it has to be a Patroni whose certificate this board keeps, and the rights are always the same.
func (k *loginKeeper) keep(ctx context.Context, s Surroundings, user string, log zerolog.Logger) {
	if !strings.HasPrefix(user, "patroni-") || time.Since(k.tried) < loginRetry {
		return
	}
	password := s.Password(user)
	if password == "" || len(s.Target.Endpoints) == 0 || k.busy.Swap(true) {
		return
	}
	k.tried = time.Now()
	k.running.Go(func() {
		defer k.busy.Store(false)
		if err := setUser(ctx, s.Target.Client(), user, password); err != nil {
			log.Debug().Err(err).Msg("cannot check Patroni's etcd user, will retry") // usually there is no quorum
		}
	})
}

// setUser keeps any further rights that the owner has granted.
func setUser(ctx context.Context, config etcd.ClientConfig, name, password string) error {
	c, err := etcd.Dial(config)
	if err != nil {
		return err
	}
	defer c.Close()
	user, err := c.User(ctx, name)
	if err != nil {
		return err
	}
	lacks := user.Lacks([]etcd.Grant{{Prefix: "/service/", Read: true, Write: true},
		{Prefix: decision.CardsPrefix, Read: true, Write: true}})
	if len(lacks) == 0 {
		return c.SetUser(ctx, name, password, nil)
	}
	return c.SetUser(ctx, name, password, slices.Concat(user.Grants, lacks))
}
