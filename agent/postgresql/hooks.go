package postgresql

import (
	"context"
	"errors"
	"net/http"
	"os"
	"syscall"
	"time"

	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
)

// StartVerb is the command by which Patroni's unit calls [StartPatroni].
const StartVerb = "start-patroni"

// StartPatroni waits until the service allows it, and then turns this process into Patroni. It fails if the service
// stays away, so that systemd starts the unit again, perhaps as another version of Muster has written it.
func StartPatroni(ctx context.Context, environment []string) (err error) {
	for range 30 {
		if _, err = NewClient().call(ctx, http.MethodGet, gatePath, nil); err == nil {
			return syscall.Exec(patroniProgram, []string{patroniProgram, configPath}, environment)
		}
		if !wake.Sleep(ctx, time.Second) {
			break
		}
	}
	return err
}

// choiceLifetime is how long a choice of this board as the primary counts.
const choiceLifetime = 2 * time.Minute

// MayPromote is Patroni's pre_promote hook. It asks etcd itself, so that a failover does not depend on the service.
func MayPromote(ctx context.Context) error {
	c, err := readConfig()
	if err != nil {
		return err
	}
	timeline, err := newestTimeline(c.PostgreSQL.Data)
	if err != nil {
		return err
	}
	if err := checkPromotion(ctx, c, timeline); err != nil {
		return err
	}
	_ = markPromotion(c.PostgreSQL.Data, timeline) // a full disk must not keep the fleet without a primary
	return nil
}

func checkPromotion(ctx context.Context, c *config, timeline uint32) error {
	if info, err := os.Stat(chosenPath); err == nil && time.Since(info.ModTime()).Abs() < choiceLifetime {
		return nil
	}
	var etcd store
	defer etcd.close()
	keys, err := etcd.read(ctx, c, decision.SealKey, decision.HistoryKey)
	// After a refusal Patroni waits 20 s, so a moment without etcd is worth waiting for.
	for tries := 2; err != nil && tries > 0 && wake.Sleep(ctx, time.Second); tries-- {
		keys, err = etcd.read(ctx, c, decision.SealKey, decision.HistoryKey)
	}
	if err != nil {
		return err
	}
	transactions, refusal := decision.CheckPromotion(*keys, timeline)
	for _, t := range transactions {
		_, err := etcd.commit(ctx, keys, t)
		refusal = errors.Join(refusal, err)
	}
	return refusal
}
