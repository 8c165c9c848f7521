package etcd

import (
	"flag"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/pkg/v3/flags"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// TestStockEnvLeavesNothingOut reads the variables as a stock etcd does, and compares every field of the result with
// the child's settings.
func TestStockEnvLeavesNothingOut(t *testing.T) {
	c := Config{Name: "pi-1", Dir: "/data", PeerURL: "https://10.0.0.1:2380", ClientURL: "https://10.0.0.1:2379",
		CA: "/ca", Cert: "/cert", Key: "/key", Revoked: "/crl", PeerName: "localhost", QuotaBytes: 64 << 20,
		MaxRequestBytes: 4 << 20, MaxTxnOps: 512, Heartbeat: 250 * time.Millisecond, Election: 3 * time.Second,
		BoardMemory: 512 << 20}
	env, err := StockEnv(c)
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range env {
		t.Setenv(name, value)
	}
	usage, set := embed.NewConfig(), flag.NewFlagSet("etcd", flag.ContinueOnError)
	usage.AddFlags(set)
	set.StringVar(&usage.ClusterState, "initial-cluster-state", usage.ClusterState, "")
	if err := flags.SetFlagsFromEnv(zap.NewNop(), "ETCD", set); err != nil {
		t.Fatal(err)
	}
	usage.ListenPeerUrls = flags.UniqueURLsFromFlag(set, "listen-peer-urls")
	usage.AdvertisePeerUrls = flags.UniqueURLsFromFlag(set, "initial-advertise-peer-urls")
	usage.ListenClientUrls = flags.UniqueURLsFromFlag(set, "listen-client-urls")
	usage.AdvertiseClientUrls = flags.UniqueURLsFromFlag(set, "advertise-client-urls")
	usage.PeerTLSInfo.AllowedHostnames = flags.StringsFromFlag(set, "peer-cert-allowed-hostname")

	child, err := embedConfig(c, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	for gate := range strings.SplitSeq(fmt.Sprint(child.ServerFeatureGate), ",") {
		if got := fmt.Sprint(usage.ServerFeatureGate); gate == "" || !strings.Contains(got, gate) {
			t.Errorf("feature gates %q, want %q among them", got, gate)
		}
	}
	// The token counts only for a founding, and the log of a stock etcd is its own.
	exempt := map[string]bool{"ServerFeatureGate": true, "InitialClusterToken": true, "ZapLoggerBuilder": true}
	got, want := reflect.ValueOf(usage).Elem(), reflect.ValueOf(child).Elem()
	for i := range want.NumField() {
		f := want.Type().Field(i)
		if f.IsExported() && !exempt[f.Name] && !reflect.DeepEqual(got.Field(i).Interface(), want.Field(i).Interface()) {
			t.Errorf("%s: a stock etcd gets %+v, the child has %+v", f.Name, got.Field(i), want.Field(i))
		}
	}
}
