package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/via/viatest"
	"muster/internal/signed/signedtest"
	"muster/internal/wholefile"
	"muster/profiles"
)

// laptopOfSite returns a laptop whose default fleet has a board at 127.0.35.1, and has answered through an ssh host
// unless that is "".
func laptopOfSite(t *testing.T, host string) *clitest.Harness {
	a := newTestApp(t)
	path := laptopProfile(t, a)
	a.Environ = append(a.Environ, "PATH="+os.Getenv("PATH"), "MUSTER_PROFILE="+path, "HOME="+t.TempDir())
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	type object = map[string]string
	cache := filepath.Join(filepath.Dir(path), "muster", "lab-"+p.SecretName())
	if err := errors.Join(os.Mkdir(filepath.Dir(cache), 0o700),
		wholefile.WriteSealed(wholefile.Private(), cache+"-via.json", object{"host": host}),
		wholefile.WriteSealed(wholefile.Private(), cache+".json", struct {
			Last   string   `json:"last"`
			Boards []object `json:"boards"`
		}{"one", []object{{"id": "one", "address": "127.0.35.1"}}})); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestEndpointsOfASiteAreNotOnTheLaptopsNetwork(t *testing.T) {
	viatest.Start(t)
	for _, c := range []struct{ remembered, variable, args, want string }{
		{"offline", "", "--endpoints https://127.0.35.1:2379", "offline"},
		{"offline", "", "--endpoints=127.0.35.9:2379,127.0.35.1:2379", "offline"},
		{"", "offline", "--endpoints 127.0.35.1:2379", "offline"},
		{"", "", "--endpoints 127.0.35.9:2379 --via offline", "offline"},

		// These may be a demo, or any other etcd.
		{"offline", "", "--endpoints 127.0.0.1:2379", ""},
		{"", "offline", "--endpoints 127.0.0.1:2379", ""},
		{"", "", "--endpoints 127.0.35.1:2379", ""},
	} {
		a := laptopOfSite(t, c.remembered)
		started := false
		a.Environ, a.Etcdctl = append(a.Environ, "MUSTER_VIA="+c.variable), func(_, _ []string) { started = true }
		_, _, errs := a.Do(t, strings.Fields("etcdctl del a "+c.args)...)
		if direct := c.want == ""; a.Laptop.Fleet.Via() != c.want || started != direct || direct && a.Laptop.Fleet != nil {
			t.Errorf("%+v: through %q, etcdctl started: %v: %s", c, a.Laptop.Fleet.Via(), started, errs)
		}
	}
}

// The card may be for the very board that is the ssh host.
func TestCardWhileTheSiteIsOffline(t *testing.T) {
	viatest.Start(t)
	for _, c := range []struct {
		remembered, flags string
		code              int
		want              string
	}{
		{"offline", "", exit.Done, "will only join"},
		{"site", "--via offline", exit.NoAgent, "check the name and port"},
		{"stranger", "", exit.NoAgent, "cannot log in"},
	} {
		a, card, deb := laptopOfSite(t, c.remembered), t.TempDir(), filepath.Join(t.TempDir(), "a.deb")
		clitest.MustWrite(t, deb, signedtest.Deb("muster", "1.2.3", "arm64"))
		clitest.MustWrite(t, filepath.Join(card, "user-data"), []byte("#cloud-config\n"))
		clitest.MustWrite(t, filepath.Join(card, "meta-data"), nil)
		code, out, errs := a.Do(t, append([]string{"card", card, "--yes", "--package", deb}, strings.Fields(c.flags)...)...)
		if code != c.code || !strings.Contains(out+errs, c.want) || !strings.Contains(errs, "ssh cannot") {
			t.Errorf("%+v: exit %d:\n%s%s", c, code, out, errs)
		}
	}
}
