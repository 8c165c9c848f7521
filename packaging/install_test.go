package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// checkout has the real Makefile and install.sh, and programs that stand in for the compiler and for build.sh.
type checkout struct {
	t                   *testing.T
	root, tools, prefix string
}

func newCheckout(t *testing.T) checkout {
	need(t, "make", "find")
	c := checkout{t: t, root: t.TempDir(), tools: t.TempDir(), prefix: filepath.Join(t.TempDir(), "my programs")}
	for _, name := range []string{"Makefile", "packaging/install.sh", "packaging/version.sh", "packaging/need_go.sh",
		"packaging/go-version"} {
		c.source(name, read(t, "../"+name))
	}
	for _, dir := range []string{"agent", "bootstrap", "discovery", "internal", "profiles", "systemd"} {
		c.source(dir+"/doc.go", "")
	}
	c.source("go.mod", "module muster\n\ngo 1.26.0\n")
	c.source("cmd/agent/VERSION", "1.0\n")
	c.source("packaging/build.sh", `#!/bin/sh
echo packages >>built
mkdir -p dist
for arch in amd64 arm64; do echo >"dist/muster_${DEB_VERSION:-$(packaging/version.sh)}_$arch.deb"; done`)

	// PATH has only these, so that a test can take Go away.
	for name := range strings.FieldsSeq("make sh sed tr find dirname install ln mkdir rm chmod cat date") {
		program, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(program, filepath.Join(c.tools, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c.tool("go", `if [ "$1" = version ]; then echo "go version ${FAKE_GO:-go1.26.0} linux/amd64"; exit; fi
echo program >>built
version=$(echo "$*" | sed 's/.*main.version=\([^ ]*\).*/\1/')
mkdir -p bin
printf '#!/bin/sh\necho '\''{"version": "%s", "commit": ""}'\' "$version" >bin/agent
chmod +x bin/agent`)
	c.tool("uname", "echo Linux")
	c.tool("id", "echo 0")
	c.tool("xz", "")
	c.tool("ar", "")
	return c
}

// source writes a file that is older than any build.
func (c checkout) source(name, text string) {
	write(c.t, filepath.Join(c.root, name), text, 0o755)
	c.age(name, time.Hour)
}

func (c checkout) age(name string, age time.Duration) {
	if err := os.Chtimes(filepath.Join(c.root, name), time.Time{}, time.Now().Add(-age)); err != nil {
		c.t.Fatal(err)
	}
}

func (c checkout) tool(name, script string) {
	write(c.t, filepath.Join(c.tools, name), "#!/bin/sh\n"+script+"\n", 0o755)
}

// types runs commands that must succeed, and returns all that they print.
func (c checkout) types(commands string) string {
	c.t.Helper()
	environ := []string{"PATH=" + c.tools, "PREFIX=" + c.prefix, "DESTDIR=", "MAKEFLAGS=", "SUDO_USER=", "MUSTER_DIST="}
	return run(c.t, environ, "sh", "-ec", `exec 2>&1; cd "$0"; `+commands, c.root)
}

func TestMakeInstall(t *testing.T) {
	const sudoInstall = "SUDO_USER=owner make install"
	both := []string{"muster_1.0_amd64.deb", "muster_1.0_arm64.deb"}
	for name, tc := range map[string]struct {
		prepare  func(checkout)
		command  string
		built    string
		packages []string
		says     string
	}{
		"a new checkout":           {command: "make install", built: "program packages", packages: both},
		"a new checkout with sudo": {command: sudoInstall, built: "program packages", packages: both},
		"after make build":         {command: "make build install", built: "program packages", packages: both},
		"twice":                    {command: "make install; make install", built: "program packages", packages: both},
		"root has no Go": {prepare: func(c checkout) { c.types("make build deb; rm built $PATH/go") },
			command: sudoInstall, packages: both},
		"root compiles nothing after make build": {command: "make build; " + sudoInstall, built: "program",
			says: `run "make build deb"`},
		"following that hint": {command: "make build; " + sudoInstall + " >/dev/null 2>&1; make build deb; " + sudoInstall,
			built: "program program packages", packages: both},
		"without xz": {command: "rm $PATH/xz; make install", built: "program", says: "needs Go, xz and ar"},
		"the packages have the version of the program": {command: "make deb; make build VERSION=2; make install",
			built: "packages program packages", packages: []string{"muster_2_amd64.deb", "muster_2_arm64.deb"}},
		"older packages are removed": {command: "make install VERSION=1.0+1; make build deb; " + sudoInstall,
			built: "program packages program packages", packages: both},
		"older packages are removed without new ones": {command: "make install VERSION=0.9; make build; " + sudoInstall,
			built: "program packages program", says: "were not installed"},
		"packages from before an edit": {
			prepare: func(c checkout) {
				c.types("make build deb; rm built")
				c.age("dist/"+both[0], 2*time.Hour)
				c.age("dist/"+both[1], 2*time.Hour)
			},
			command: sudoInstall, says: "were not installed"},
		"a program from before an edit": {
			prepare: func(c checkout) {
				c.types("make build deb; rm built")
				c.age("bin/agent", 2*time.Hour)
			},
			command: "make install", built: "program", packages: both},
		"a program for another architecture": {command: "make build deb; echo 'exit 126' >bin/agent; make install",
			built: "program packages", says: "were not installed"},
		"macOS": {prepare: func(c checkout) { c.tool("uname", "echo Darwin") },
			command: "make install", built: "program", says: "a release's archive for macOS"},
		"macOS with packages from Linux": {
			prepare: func(c checkout) {
				c.types("make deb; rm built")
				c.tool("uname", "echo Darwin")
			},
			command: "make install", built: "program", packages: both},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t)
			if tc.prepare != nil {
				tc.prepare(c)
			}
			out := c.types(": >>built; " + tc.command)
			if !strings.Contains(out, tc.says) || tc.says == "" && strings.Contains(out, "not installed") {
				t.Errorf("want %q in the output, and no other complaint:\n%s", tc.says, out)
			}
			if got := strings.Fields(read(t, filepath.Join(c.root, "built"))); strings.Join(got, " ") != tc.built {
				t.Errorf("built %q, want %q", got, tc.built)
			}
			if read(t, filepath.Join(c.prefix, "bin/muster")) != read(t, filepath.Join(c.root, "bin/agent")) {
				t.Error("bin/muster is not the program")
			}
			got := strings.Fields(run(t, nil, "ls", filepath.Join(c.prefix, "share/muster/packages")))
			if !slices.Equal(got, tc.packages) {
				t.Errorf("installed %q, want %q", got, tc.packages)
			}
		})
	}
}

func TestMakeDebOnMacOS(t *testing.T) {
	c := newCheckout(t)
	for _, name := range []string{"packaging/build.sh", "packaging/common.sh"} {
		c.source(name, read(t, "../"+name))
	}
	c.tool("uname", "echo Darwin")
	out := c.types("! make deb")
	if !strings.Contains(out, "only on Linux") || exists(filepath.Join(c.root, "built")) {
		t.Errorf("make deb must refuse before it compiles:\n%s", out)
	}
}

func TestMakeNeedsGo(t *testing.T) {
	for _, target := range []string{"build", "deb", "demo", "test", "install"} {
		c := newCheckout(t)
		c.source("packaging/build.sh", read(t, "build.sh"))
		c.source("packaging/common.sh", read(t, "common.sh"))
		out := c.types("! FAKE_GO=go1.18.1 make " + target)
		for _, want := range []string{"Go 1.26", "go1.18.1", c.tools + "/go", "PATH=/usr/local/go/bin:$PATH"} {
			if !strings.Contains(out, want) {
				t.Errorf("make %s does not say %q:\n%s", target, want, out)
			}
		}
		if exists(filepath.Join(c.root, "built")) {
			t.Errorf("make %s ran the old compiler", target)
		}
	}
	for version, works := range map[string]bool{"go1.9": false, "go1.20.14": false, "go1.21.0": true, "go1.21rc2": true,
		"go1.100.1": true, "devel go1.27-abcdef": true} {
		c := newCheckout(t)
		out := c.types("FAKE_GO='" + version + "' make build || :")
		if exists(filepath.Join(c.root, "bin/agent")) != works {
			t.Errorf("%s: want a build: %t\n%s", version, works, out)
		}
	}
	if out := newCheckout(t).types("rm $PATH/go; make clean; ! make build"); !strings.Contains(out, "go was not found") {
		t.Errorf("without Go:\n%s", out)
	}
}

func TestOnlyAFirstLookUsesTheMachinesGo(t *testing.T) {
	release := strings.TrimSpace(read(t, "go-version"))
	for targets, want := range map[string]string{"build": "machine", "test": "machine", "lint": "machine",
		"build deb": release, "test test-all": release, "release-check": release, "search": release,
		"build deb RELEASE_GO=local": "local"} {
		c := newCheckout(t)
		c.tool("go", `echo "$GOTOOLCHAIN" >>used; [ "$1" = version ]`)
		c.types("GOTOOLCHAIN=machine make " + targets + " || :")
		if used := strings.Fields(read(t, filepath.Join(c.root, "used"))); used[len(used)-1] != want {
			t.Errorf("make %s uses %q, want %q", targets, used, want)
		}
	}
}

func TestMakeSaysWhatToDoWithoutTheReleasesGo(t *testing.T) {
	c := newCheckout(t)
	c.tool("go", `[ "$GOTOOLCHAIN" = local ] && echo >>built`)
	if out := c.types("! make build deb"); !strings.Contains(out, "RELEASE_GO=local") {
		t.Errorf("make does not name the way out:\n%s", out)
	}
	c.types("make build deb RELEASE_GO=local")
}

func TestMakeDebReportsEachArchitecture(t *testing.T) {
	need(t, "xz", "ar")
	c := newCheckout(t)
	for _, name := range []string{"packaging/build.sh", "packaging/common.sh"} {
		c.source(name, read(t, "../"+name))
	}
	c.source("packaging/man/muster.yaml.5", "")
	for _, name := range []string{"changelog", "copyright", "card", "applications"} {
		c.source("packaging/"+name+".sh", "#!/bin/sh\n")
	}
	// The program and nfpm are stand-ins, but the tools around them are real.
	tools := t.TempDir()
	write(t, filepath.Join(tools, "go"), `#!/bin/sh
for word; do
	case $before in
	-o) echo '#!/bin/sh' >"$word" && chmod +x "$word" ;;
	--target) (cd "${word%/*}" && touch debian-binary control.tar.gz data.tar && ar rc plain.deb debian-binary *.tar*) ;;
	esac
	before=$word
done`, 0o755)
	out := c.types("PATH='" + tools + ":" + os.Getenv("PATH") + "' make deb 2>&1 >/dev/null")
	for _, arch := range []string{"arm64", "amd64", "armhf"} {
		if strings.Count(out, "Building the package for "+arch) != 1 {
			t.Errorf("want one line about %s on stderr:\n%s", arch, out)
		}
	}
}
