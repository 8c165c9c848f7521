package etcd

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// toSite is a route that leads only to the addresses in a list such as "ASKED=REAL,ASKED=REAL".
func toSite(list string) Route {
	return func(ctx context.Context, hostPort string) (net.Conn, error) {
		for pair := range strings.SplitSeq(list, ",") {
			if asked, real, _ := strings.Cut(pair, "="); asked == hostPort {
				return new(net.Dialer).DialContext(ctx, "tcp", real)
			}
		}
		return nil, errors.New("the site has no such address")
	}
}

func hostPortOf(c Config) string {
	_, hostPort, _ := strings.Cut(c.ClientURL, "://")
	return hostPort
}

// The members are within direct reach here, like devices with the same addresses on a laptop's own network.
func TestRoute(t *testing.T) {
	for name, files := range map[string]TLSFiles{"TLS": certificates(t), "plain": {}} {
		t.Run(name, func(t *testing.T) {
			cs := members(t, 2, files)
			spawnAll(t, cs)
			first, second := hostPortOf(cs[0]), hostPortOf(cs[1])
			onlyFirst := first + "=" + first
			etcdctl := func(site string, ok bool, want string, args ...string) {
				t.Helper()
				dir, err := os.MkdirTemp("/tmp", "route-")
				if err != nil {
					t.Fatal(err)
				}
				defer os.RemoveAll(dir)
				cmd := exec.Command(ownBinary(), append([]string{"as-routed-etcdctl", site, dir}, args...)...)
				cmd.Env = append(os.Environ(), CtlEnv(cs[0].ClientURL, files.CA, files.Cert, files.Key, args)...)
				if out, err := cmd.CombinedOutput(); ok != (err == nil) || !strings.Contains(string(out), want) {
					t.Errorf("etcdctl %q: %v, want %q in:\n%s", args, err, want, out)
				}
			}
			const short = "--command-timeout=2s"
			etcdctl(onlyFirst+","+second+"="+second, true, cs[1].ClientURL, "endpoint", "status", "--cluster")
			etcdctl(onlyFirst, false, second+": the site has no such address", "endpoint", "status", "--cluster", short)
			etcdctl(onlyFirst, true, "Snapshot saved", "snapshot", "save", t.TempDir()+"/s.db")
			if files.CA != "" { // the certificate does not have this address
				etcdctl("127.0.0.2:1="+first, false, "not 127.0.0.2", "--endpoints=https://127.0.0.2:1", "get", "k", short)
			}

			c, err := Dial(ClientConfig{Endpoints: []string{cs[0].ClientURL}, CA: files.CA, Cert: files.Cert,
				Key: files.Key, Route: toSite(onlyFirst), RequestTimeout: 2 * time.Second})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for i, routed := range []bool{true, false} {
				if _, err := c.Status(soon(t), cs[i].ClientURL); routed != (err == nil) {
					t.Errorf("status of member %d: %v", i, err)
				}
				if err := toSite(onlyFirst).Knock(soon(t), cs[i].ClientURL, files); routed != (err == nil) {
					t.Errorf("probe of member %d: %v", i, err)
				}
			}
		})
	}
}

func TestCtlTimeouts(t *testing.T) {
	both := []string{"--dial-timeout=8s", "--command-timeout=20s"}
	for _, row := range []struct {
		args, environ string
		want          []string
	}{
		{"get k", "", both},
		{"get k --command-timeout 1s", "", both[:1]},
		{"--dial-timeout=1s get k", "", both[1:]},
		{"get k", "ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_COMMAND_TIMEOUT=1s", nil},
		{"snapshot save s.db", "", both[:1]},
		{"snap --debug sa s.db", "", both[:1]},
		{"get snapshot", "", both},
	} {
		got := ctlTimeouts(toSite(""), strings.Fields(row.args), strings.Fields(row.environ))
		if !slices.Equal(got, row.want) {
			t.Errorf("%s with %q: %q, want %q", row.args, row.environ, got, row.want)
		}
	}
}
