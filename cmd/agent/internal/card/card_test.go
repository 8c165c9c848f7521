package card

import (
	"crypto/rand"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
	"muster/internal/signed"
	"muster/packaging"
	"muster/profiles"
)

// files are the texts on a card, by their paths.
type files map[string]string

const absent = "\x00absent"

func (f files) with(more files) files {
	all := maps.Clone(f)
	maps.Copy(all, more)
	maps.DeleteFunc(all, func(_, text string) bool { return text == absent })
	return all
}

var (
	ubuntu = files{userData: imagerUserData, metaData: "instance-id: a\n", cmdlineFile: "root=LABEL=writable\n"}
	piOS   = ubuntu.with(files{issueFile: "Raspberry Pi reference 2025-12-04\n", "kernel8.img": "",
		cmdlineFile: "root=PARTUUID=1-02 resize ds=nocloud;i=a\n"})
	bootedPiOS = piOS.with(files{cmdlineFile: "root=PARTUUID=2-02 ds=nocloud;i=a\n"})
	earlyPiOS  = piOS.with(files{issueFile: "Raspberry Pi reference 2025-10-01\n", userData: absent, metaData: absent})
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func hashOf(text string) string {
	hash, _, _ := digest(strings.NewReader(text))
	return hash
}

func (f files) writeTo(t *testing.T, dir string) {
	for name, text := range f {
		write(t, filepath.Join(dir, name), text)
	}
}

func (f files) card(t *testing.T) Card {
	t.Helper()
	dir := t.TempDir()
	f.writeTo(t, dir)
	c, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func contents(t *testing.T, deb string) Contents {
	file := filepath.Join(t.TempDir(), "named.deb")
	write(t, file, deb)
	return Contents{Package: signed.Package{Version: "1.0", Arch: "arm64", Size: int64(len(deb)), SHA256: hashOf(deb)},
		PackageFile: file, Profile: &profiles.Profile{Cluster: "lab", Hostname: "lab-{id}"},
		ProfileText: []byte("profile for " + deb)}
}

// prepared returns the files after the changes, and the text that was confirmed.
func (f files) prepared(t *testing.T, want Contents) (after files, shown string) {
	t.Helper()
	c := f.card(t)
	changes, err := c.Changes(want)
	if err == nil {
		err = changes.CheckWritable()
	}
	if err == nil {
		err = changes.Apply(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	after = files{}
	err = fs.WalkDir(os.DirFS(c.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			after[name] = read(t, filepath.Join(c.Dir, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return after, changes.Describe(nil)
}

func TestPrepare(t *testing.T) {
	want := contents(t, "new")
	hook := packaging.VendorData(hashOf("new"))
	ours := files{packageFile: "new", profileFile: "profile for new", vendorData: hook, logFile: notRunYet}
	earlier := contents(t, "old")
	earlier.Application = "k3s"
	ofAnotherFleet, _ := ubuntu.prepared(t, earlier)
	const withCgroup = "root=PARTUUID=1-02 resize ds=nocloud;i=a cgroup_enable=memory\n"
	const used = "may hold a voter's data"

	for name, tc := range map[string]struct {
		before, changed files
		warns           string
	}{
		"Ubuntu":          {before: ubuntu},
		"only seed files": {before: files{userData: "#!/bin/sh\n", metaData: ""}},
		"Raspberry Pi OS": {before: piOS, changed: files{cmdlineFile: withCgroup}},
		"without seeds": {before: earlyPiOS,
			changed: files{cmdlineFile: withCgroup, userData: "#cloud-config\n", metaData: ""}},
		"only user-data": {before: piOS.with(files{metaData: absent}), changed: files{metaData: "", cmdlineFile: withCgroup}},
		"bookworm with seeds": {before: piOS.with(files{issueFile: "Raspberry Pi reference 2025-05-13"}),
			changed: files{cmdlineFile: withCgroup}, warns: "older than trixie"},
		"booted before": {before: bootedPiOS, warns: used,
			changed: files{cmdlineFile: "root=PARTUUID=2-02 ds=nocloud cgroup_enable=memory\n"}},
		"Ubuntu with a prefix": {before: ubuntu.with(files{configFile: "os_prefix=current/\n", cmdlineFile: absent,
			"current/cmdline.txt": "root=x ds=nocloud;i=a\n"}),
			changed: files{"current/cmdline.txt": "root=x ds=nocloud\n"}},
		"of another fleet": {before: ofAnotherFleet, changed: files{applicationFile: absent}},
		"used with an application": {before: ubuntu.with(files{importedFile: "", applicationFile: "k3s\n"}),
			warns: "already sets up k3s"},
		"stale copies": {before: ubuntu.with(files{"muster (1).deb": "old", "MUSTER.DEB": "new", "Muster.yaml": "old",
			"muster.yml.txt": "old", "muster.yaml.tmp": "ol", "other.deb": "x", "restore.db": "x"}),
			changed: files{"muster (1).deb": absent, "MUSTER.DEB": absent, "Muster.yaml": absent,
				"muster.yml.txt": absent, "muster.yaml.tmp": absent}},
		"edited on Windows": {before: ubuntu.with(files{vendorData: byteOrderMark +
			strings.ReplaceAll(hook, "\n", "\r\n")})},
		"in a fleet":      {before: ubuntu.with(files{"muster.yaml.imported": ""}), warns: used},
		"after a failure": {before: ubuntu.with(files{logFile: "dpkg could not"}), warns: used},
		"with a host name": {before: ubuntu.with(files{userData: "#cloud-config\nhostname: pi\n"}),
			warns: "host name pi"},
		"the default name": {before: ubuntu.with(files{userData: "#cloud-config\nhostname: raspberrypi\n"})},
		"cloud-init may be off": {before: ubuntu.with(files{
			userData: "#cloud-config\nruncmd: [touch /etc/cloud/cloud-init.disabled]\n"}), warns: "disables cloud-init"},
		"a mistyped cluster": {before: ubuntu.with(files{logFile: "x", profileFile: "cluster: lab.\n"}), warns: used},
		"a copied setup":     {before: ubuntu.with(files{userData: selectsK3s}), warns: "sets up k3s"},
		"from Imager 1.8": {before: piOS.with(files{"firstrun.sh": ""}), changed: files{cmdlineFile: withCgroup},
			warns: "Imager 2.0"},
	} {
		t.Run(name, func(t *testing.T) {
			after, shown := tc.before.prepared(t, want)
			if expected := tc.before.with(ours).with(tc.changed); !maps.Equal(after, expected) {
				t.Errorf("the card holds\n%.80q, want\n%.80q", after, expected)
			}
			if strings.Contains(shown, "Warning") != (tc.warns != "") || !strings.Contains(shown, tc.warns) {
				t.Errorf("want the warning %q in:\n%s", tc.warns, shown)
			}
			if again, shown := after.prepared(t, want); !maps.Equal(again, after) ||
				!strings.Contains(shown, "nothing needs") {
				t.Errorf("a repeat says:\n%s", shown)
			}
		})
	}
}

func TestPrepareRefuses(t *testing.T) {
	for name, tc := range map[string]struct {
		card  files
		cause string
	}{
		"an empty folder":         {files{}, "card/no-image"},
		"no meta-data":            {files{userData: ""}, "card/no-image"},
		"Armbian":                 {files{"armbianEnv.txt": ""}, "card/no-cloud-init"},
		"DietPi":                  {files{"dietpi.txt": "", cmdlineFile: "root=x"}, "card/no-cloud-init"},
		"DietPi after the Imager": {ubuntu.with(files{"dietpi.txt": ""}), "card/no-cloud-init"},
		"old bookworm": {earlyPiOS.with(files{issueFile: "Raspberry Pi reference 2025-05-13"}),
			"card/no-cloud-init"},
		"late bookworm": {earlyPiOS.with(files{cmdlineFile: "root=x init=/firstboot"}), "card/no-cloud-init"},
		"a later image": {earlyPiOS.with(files{issueFile: "Raspberry Pi reference 2025-11-24"}),
			"card/no-cloud-init"},
		"foreign hook": {piOS.with(files{vendorData: "#cloud-boothook\n#!/bin/sh\n"}), "card/vendor-data"},
		"in capitals":  {piOS.with(files{"VENDOR-DATA": "#cloud-config\n"}), "card/vendor-data"},
		"vendor_data off": {piOS.with(files{userData: "#cloud-config\nvendor_data: {enabled: no}\n"}),
			"card/vendor-data-off"},
		"two command lines": {piOS.with(files{cmdlineFile: "root=x\nquiet\n"}), "card/cmdline"},
	} {
		if _, err := tc.card.card(t).Changes(contents(t, "new")); causeOf(err) != tc.cause {
			t.Errorf("%s: %v (%s), want %s", name, err, causeOf(err), tc.cause)
		}
	}
}

func causeOf(err error) string {
	if err == nil {
		return ""
	}
	return exit.Of(err).Hint.Cause
}

func TestPackageThatChangesIsNoticed(t *testing.T) {
	want := contents(t, "new")
	changes, err := ubuntu.card(t).Changes(want)
	if err != nil {
		t.Fatal(err)
	}
	write(t, want.PackageFile, "odd")
	if err := changes.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "muster.deb differs") {
		t.Errorf("got %v", err)
	}
}

func TestFullCardIsRefused(t *testing.T) {
	want := contents(t, "new")
	want.Package.Size = 1 << 60
	changes, err := ubuntu.card(t).Changes(want)
	if err == nil {
		err = changes.CheckWritable()
	}
	if causeOf(err) != "card/full" {
		t.Errorf("got %v", err)
	}
}

func TestArch(t *testing.T) {
	for want, f := range map[string]files{"arm64": piOS, "armhf": piOS.with(files{"kernel7.img": ""}), "": ubuntu} {
		if got := f.card(t).Arch(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLastBoot(t *testing.T) {
	want := contents(t, "new")
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	valid := "cluster: lab\nsecret: " + secret.Reveal() + "\n"
	want.ProfileText = []byte(valid)
	ready, _ := piOS.prepared(t, want)
	booted := ready.with(files{cmdlineFile: "root=x\n"})
	finished := booted.with(files{packageFile: absent, profileFile: absent, logFile: absent,
		"muster.yaml.imported": ""})
	for want, f := range map[string]files{
		"has not been prepared":       piOS,
		"has not booted yet":          ready,
		"meta-data is missing":        ready.with(files{metaData: absent}),
		"user-data is missing":        ready.with(files{userData: absent}),
		"muster.yaml:3":               ready.with(files{profileFile: valid + "boards: many\n"}),
		"will not import muster.yaml": ready.with(files{profileFile: valid[:len(valid)-5]}),
		"will not import muster.yml":  finished.with(files{"muster.yml": "x"}),
		"secret_file":                 ready.with(files{profileFile: "cluster: lab\nsecret_file: secret.txt\n"}),
		"is ready": ready.with(files{
			profileFile: "cluster: lab\nsecret_file: /etc/muster/on-the-board\n"}),
		"cloud-init did not run":      booted,
		"the Imager's ;i=":            ready.with(files{cmdlineFile: bootedPiOS[cmdlineFile], logFile: absent}),
		"disables vendor_data":        booted.with(files{userData: "#cloud-config\nvendor_data:\n  enabled: false\n"}),
		"byte order mark":             booted.with(files{vendorData: byteOrderMark + ready[vendorData]}),
		"line 2 has a tab":            finished.with(files{userData: "#cloud-config\na:\tb\n"}),
		"vendor-data is missing":      ready.with(files{vendorData: absent}),
		"muster.deb is missing":       ready.with(files{packageFile: absent}),
		"muster.deb is damaged":       ready.with(files{packageFile: "ne"}),
		"muster.yaml is missing":      ready.with(files{profileFile: absent}),
		"muster.log:\n\n  one\n  two": booted.with(files{logFile: "one\r\ntwo\r\n"}),
		"has reported no problem":     finished,
		"may hold a voter's data":     finished,
		"has run from this card":      {"armbianEnv.txt": "", "muster.yaml.imported": ""},
		"has not imported the new":    finished.with(files{profileFile: valid}),
	} {
		if got, err := f.card(t).LastBoot(); err != nil || !strings.Contains(got, want) ||
			strings.Contains(got, secret.Reveal()[:20]) {
			t.Errorf("want %q in: %s (%v)", want, got, err)
		}
	}
	if _, err := (files{"armbianEnv.txt": ""}).card(t).LastBoot(); causeOf(err) != "card/no-cloud-init" {
		t.Errorf("an image that is not supported: %v", err)
	}
}
