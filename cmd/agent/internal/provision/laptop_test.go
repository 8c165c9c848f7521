package provision

import (
	"io"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/kept"
	"muster/internal/signed/signedtest"
	"muster/profiles"
)

func newApp(environ ...string) *cli.App { return cli.New(environ, nil, io.Discard, io.Discard) }

func TestTheApplicationBelongsToOneFleet(t *testing.T) {
	a := newApp()
	a.Laptop.ProfileFlag.Text = writeFile(t, t.TempDir(), "profile.yaml", nil)
	a.Laptop.Profile = newProfile(t, profiles.NewOptions{Cluster: "kube"})
	if err := RememberApplication(a, "k3s"); err != nil {
		t.Fatal(err)
	}
	if got, err := Application(a); got != "k3s" || err != nil {
		t.Errorf("its own fleet: %q, %v", got, err)
	}
	a.Laptop.Profile = newProfile(t, profiles.NewOptions{Cluster: "barn"})
	if got, err := Application(a); got != "" || err != nil {
		t.Errorf("another fleet's profile at the same path: %q, %v", got, err)
	}
	writeFile(t, "/", ApplicationPath(a.Laptop.ProfileFlag.Text), []byte("applica"))
	if _, err := Application(a); err == nil {
		t.Error("a damaged record counts as none")
	}
}

// A hint to run "agent init" would be refused on a board that has a default profile, and under sudo it would create a
// second fleet.
func TestWhyThereIsNoProfile(t *testing.T) {
	home := t.TempDir()
	if hint := exit.Of(NeedProfile(newApp("HOME=" + home))).Hint.String(); !strings.Contains(hint, "agent init") {
		t.Errorf("a new user: %s", hint)
	}
	if hint := exit.Of(NeedProfile(newApp("HOME="+home, "SUDO_UID=65534"))).Hint.String(); os.Geteuid() == 0 &&
		!strings.Contains(hint, "without sudo") {
		t.Errorf("under sudo: %s", hint)
	}
	path := writeFile(t, home, ".config/muster/profile.yaml", nil)
	if hint := exit.Of(NeedProfile(newApp("HOME=" + home))).Hint.String(); hint != "add --profile "+path {
		t.Errorf("on a board: %s", hint)
	}
}

func TestSudoDoesNotKeepAPackageForRoot(t *testing.T) {
	caller, err := user.Lookup("nobody")
	if os.Geteuid() != 0 || err != nil {
		t.Skip("needs root, and another account")
	}
	used, err := DescribePackage(writeFile(t, t.TempDir(), "muster.deb", signedtest.Deb("muster", "1.1", "arm64")))
	if err != nil {
		t.Fatal(err)
	}
	rootsStore := kept.Packages(filepath.Join(t.TempDir(), "lab"))
	plan := Plan{app: newApp("SUDO_UID=" + caller.Uid), packages: sources{store: rootsStore}}
	if err := plan.Keep(used); err == nil {
		t.Error("the owner is not told that the first upgrade needs --from")
	}
}
