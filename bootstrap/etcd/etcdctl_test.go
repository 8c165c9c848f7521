package etcd

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestCtlEnv(t *testing.T) {
	all := []string{"ETCDCTL_ENDPOINTS=e", "ETCDCTL_CACERT=a", "ETCDCTL_CERT=c", "ETCDCTL_KEY=k"}
	for _, row := range []struct {
		name    string
		args    []string
		environ []string
		want    []string
	}{
		{"nothing passed", []string{"get", "x"}, nil, all},
		{"flag with space", []string{"--endpoints", "z", "get", "x"}, nil, all[1:]},
		{"flag with equals", []string{"get", "x", "--endpoints=z"}, nil, all[1:]},
		{"certificates", []string{"--cacert=z", "--cert", "z", "--key=z", "get", "x"}, nil, all[:1]},
		{"longer flag", []string{"make-mirror", "--key-prefix=z", "--dest-cert", "z"}, nil, all},
		{"behind the end of flags", []string{"put", "x", "--", "--endpoints=z"}, nil, all},
		{"own variable", nil, []string{"ETCDCTL_ENDPOINTS=z", "PATH=/bin"}, all[1:]},
		{"own empty variable", nil, []string{"ETCDCTL_ENDPOINTS="}, all},
	} {
		if got := CtlEnv("e", "a", "c", "k", row.args, row.environ...); !slices.Equal(got, row.want) {
			t.Errorf("%s: %v, want %v", row.name, got, row.want)
		}
	}
	if got := CtlEnv("e", "", "", "", nil); !slices.Equal(got, all[:1]) {
		t.Errorf("without TLS: %v", got)
	}
}

// TestCtl runs the built-in etcdctl with presets against a server with TLS.
func TestCtl(t *testing.T) {
	c := members(t, 1, certificates(t))[0]
	ch := spawn(t, c)
	next(t, ch, EventStarted)
	next(t, ch, EventReady)
	etcdctl := func(args ...string) (string, int) {
		cmd := exec.Command(ownBinary(), append([]string{"as-etcdctl"}, args...)...)
		cmd.Env = append(os.Environ(), CtlEnv(c.ClientURL, c.CA, c.Cert, c.Key, args)...)
		out, err := cmd.CombinedOutput()
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) {
			t.Fatal(err)
		}
		return string(out), cmd.ProcessState.ExitCode()
	}
	if out, code := etcdctl("put", "k", "v"); code != 0 || strings.TrimSpace(out) != "OK" {
		t.Errorf("put: %d, %s", code, out)
	}
	if out, code := etcdctl("get", "k", "--print-value-only", "--endpoints", c.ClientURL); code != 0 ||
		strings.TrimSpace(out) != "v" {
		t.Errorf("get with own endpoints: %d, %s", code, out)
	}
	if out, code := etcdctl("no-such-verb"); code == 0 {
		t.Errorf("unknown verb: %d, %s", code, out)
	}
	// etcdctl's own codes: 128 is wrong usage (pkg/cobrautl.ExitBadArgs).
	if out, code := etcdctl("get"); code != 128 {
		t.Errorf("get without a key: %d, %s", code, out)
	}
}
