package etcd

import (
	"flag"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/memlimit"
)

// StockEnv returns the environment variables, by name, with which a stock etcd runs like a child with c. It also
// listens for clients at the extra URLs.
//
// The values are read from the child's own settings through etcd's flags, so a new setting is carried over by itself.
func StockEnv(c Config, extra ...string) (map[string]string, error) {
	ours, err := embedConfig(c, zap.NewNop())
	if err != nil {
		return nil, err
	}
	values := changedFlags(ours)
	maps.Copy(values, unboundFlags(ours, extra))
	env := map[string]string{"GOGC": strconv.Itoa(memlimit.SizingFor(c.BoardMemory).GCPercent)}
	if c.MemoryLimit > 0 {
		env["GOMEMLIMIT"] = strconv.FormatInt(c.MemoryLimit, 10)
	}
	for name, value := range values {
		if value != "" {
			env["ETCD_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))] = value
		}
	}
	return env, nil
}

// changedFlags returns the flags whose values in e differ from etcd's defaults, and those that must not change with the
// defaults of a later etcd.
func changedFlags(e *embed.Config) map[string]string {
	pinned := []string{"heartbeat-interval", "election-timeout", "pre-vote", "strict-reconfig-check", "max-learners",
		"auto-compaction-mode", "tls-min-version"}
	// The flags point into bound, and AddFlags overwrites it with defaults. So e is copied in afterwards.
	bound, flags := embed.NewConfig(), flag.NewFlagSet("etcd", flag.ContinueOnError)
	bound.AddFlags(flags)
	*bound = *e
	values := map[string]string{}
	flags.VisitAll(func(f *flag.Flag) {
		if value := f.Value.String(); value != f.DefValue || slices.Contains(pinned, f.Name) {
			values[f.Name] = value
		}
	})
	return values
}

// unboundFlags returns the flags that etcd copies into its configuration by hand (v3.7.5 server/etcdmain/config.go,
// configFromCmdLine). TestStockEnvLeavesNothingOut fails if one that the child sets is missing here.
func unboundFlags(e *embed.Config, extra []string) map[string]string {
	list := func(urls []url.URL, more ...string) string {
		for _, u := range urls {
			more = append(more, u.String())
		}
		slices.Sort(more)
		return strings.Join(slices.Compact(more), ",")
	}
	// The child compares its data with the peers' right after it has started. A stock etcd can only do so before.
	gates := strings.Trim(fmt.Sprint(e.ServerFeatureGate)+",InitialCorruptCheck=true", ",")
	return map[string]string{
		"listen-peer-urls":            list(e.ListenPeerUrls),
		"initial-advertise-peer-urls": list(e.AdvertisePeerUrls),
		"listen-client-urls":          list(e.ListenClientUrls, slices.Clone(extra)...),
		"advertise-client-urls":       list(e.AdvertiseClientUrls),
		"peer-cert-allowed-hostname":  strings.Join(e.PeerTLSInfo.AllowedHostnames, ","),
		// "existing": an etcd that does not find its data must not found an empty cluster.
		"initial-cluster-state": e.ClusterState,
		"feature-gates":         gates,
	}
}
