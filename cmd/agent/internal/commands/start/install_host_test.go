package start

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/provision"
	"muster/internal/signed/signedtest"
	"muster/profiles"
)

// files are the contents of files, by their paths below a host's root.
type files = map[string]string

// fakeHost is a folder that stands for a running host. Its programs are scripts, which note each change in "changes".
// The tests in integration/containers have real servers.
type fakeHost struct {
	t                   *testing.T
	root, home, profile string
}

const changeLog = `echo "${0##*/} $*" >>"$MUSTER_TEST_ROOT/changes"`

var hostPrograms = files{
	"bin/ssh":        "exec sh",
	"bin/id":         `[ "$2" = _muster ] && echo 990 || echo 0`,
	"bin/hostname":   "echo 10.0.0.11",
	"bin/sshd":       `cat "$MUSTER_TEST_ROOT/sshd.$(echo "$3" | grep -q addr=10 && echo lan || echo any)"`,
	"bin/dpkg":       `[ "$1" = --print-architecture ] && echo arm64 || ` + changeLog,
	"bin/dpkg-query": `cat "$MUSTER_TEST_ROOT/package"`,
	"bin/systemctl": `case $* in --version) echo systemd 252 ;; show*) cat "$MUSTER_TEST_ROOT/setup-state" ;; ` +
		`*is-active\ muster*) test -e "$MUSTER_TEST_ROOT/active" ;; *is-active*) false ;; *) ` + changeLog + ` ;; esac`,
	"usr/bin/agent": `case $1 in status) cat "$MUSTER_TEST_ROOT/status" ;; join) ` + changeLog + ` ;; *) false ;; esac`,
}

// newFakeHost returns a host without Muster, but with these files, and a laptop with a new fleet.
func newFakeHost(t *testing.T, more ...files) fakeHost {
	h := fakeHost{t: t, root: t.TempDir(), home: t.TempDir()}
	h.profile = filepath.Join(h.home, "lab.yaml")
	made, err := os.ReadFile(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	_, secret, _ := strings.Cut(string(made), "\nsecret:")
	secret, _, _ = strings.Cut(secret, "\n")
	clitest.MustWrite(t, h.profile, []byte("cluster: lab\nsecret:"+secret+"\ndiscovery: {mdns: false}\n"))
	clitest.MustWrite(t, filepath.Join(h.home, "a.deb"), signedtest.Deb("muster", "1.2.3", "arm64"))
	p, err := profiles.Load(h.profile)
	if err != nil {
		t.Fatal(err)
	}
	status := agenttest.Healthy()
	status.Fleet.Secret.Name = p.SecretName()
	statusText, _ := json.Marshal(status)

	all := files{"run/systemd/system/x": "", "var/lib/x": "", "etc/shadow": "root:*:1:::::\nubuntu::1:::::\n",
		"proc/net/tcp": "", "proc/net/udp": "", "status": string(statusText)}
	for name, script := range hostPrograms {
		all[name] = "#!/bin/sh\n" + script + "\n"
	}
	for _, m := range more {
		maps.Copy(all, m)
	}
	for name, text := range all {
		path := filepath.Join(h.root, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if strings.HasPrefix(text, "socket:") {
			err = errors.Join(err, os.Symlink(text, path))
		} else {
			err = errors.Join(err, os.WriteFile(path, []byte(text), 0o755))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", h.root+"/bin:"+os.Getenv("PATH"))
	return h
}

// install runs the command, and wants this exit code and these words in its output. A failure must change nothing.
func (h fakeHost) install(code int, words string, args ...string) (said string) {
	h.t.Helper()
	a := newTestApp(h.t)
	a.Environ = append(a.Environ, "HOME="+h.home, "MUSTER_PROFILE="+h.profile, "MUSTER_TEST_ROOT="+h.root,
		"PATH="+os.Getenv("PATH"))
	a.CacheDir = func() (string, error) { return h.home, nil }
	before := h.read("changes") + h.read("etc/muster-application")
	got, out, errs := a.Do(h.t, append([]string{"install", "pi", "--yes", "--package", h.home + "/a.deb"}, args...)...)
	if said = out + errs; got != code || !strings.Contains(said, words) || strings.Contains(said, "mst1-") {
		h.t.Fatalf("%q: exit %d, want %d and %q:\n%s", args, got, code, words, said)
	}
	if after := h.read("changes") + h.read("etc/muster-application"); code != exit.Done && after != before {
		h.t.Errorf("the host was changed: %s", after)
	}
	return said
}

func (h fakeHost) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(h.root, name))
	return string(text)
}

// listening is a process with a socket in one of the kernel's tables. The port is hexadecimal.
func listening(program, uid, table, port string) files {
	state := map[string]string{"tcp": "0A", "udp": "07"}[table]
	return files{"proc/7/comm": program + "\n", "proc/7/fd/3": "socket:[55]",
		"proc/1/comm": "systemd\n", "proc/1/fd/9": "socket:[55]",
		"proc/net/" + table: "0: 00000000:" + port + " 00000000:0000 " + state + " 0:0 0:0 0 " + uid + " 0 55\n"}
}

var (
	withMuster = files{"package": "installed 1.2.3", "active": ""}
	asMember   = files{"etc/muster/profile.yaml": ""}
)

func TestInstall_Ports(t *testing.T) {
	for name, test := range map[string]struct {
		host  []files
		code  int
		words string
	}{
		"k3s": {[]files{listening("k3s-server", "0", "tcp", "094C")}, exit.Refused,
			"k3s-server (process 7) listens on TCP port 2380"},
		"MetalLB":          {[]files{listening("speaker", "0", "udp", "1F0A")}, exit.Refused, "UDP port 7946"},
		"Muster's own":     {[]files{withMuster, listening("agent", "990", "tcp", "1F0A")}, exit.Done, "passed"},
		"another agent":    {[]files{withMuster, listening("agent", "0", "tcp", "1F0A")}, exit.Refused, "agent (process 7)"},
		"a member at work": {[]files{withMuster, asMember, listening("nginx", "0", "tcp", "1F2C")}, exit.Done, "nothing to do"},
		"a stopped member": {[]files{{"package": "installed 1.2.3"}, asMember, listening("k3s", "0", "tcp", "094B")},
			exit.Refused, "TCP port 2379"},
	} {
		t.Run(name, func(t *testing.T) { newFakeHost(t, test.host...).install(test.code, test.words, "--check") })
	}
}

func TestInstall_DefaultPasswords(t *testing.T) {
	const (
		armbian = "root:$5$salt$sfpyiIZVFR2zNe1DpcRSwvth2JrFPh6cQDjrTTZc9H1:1:::::\n"
		dietPi  = "root:$5$salt$EPvJKCAriumN.6NjCHJhysR57hGk3cpQJ1XBPOFt6t3:1:::::\ndietpi:$5$salt$EPvJKCAriumN.6NjCHJhysR57hGk3cpQJ1XBPOFt6t3:1:::::\n"
		ubuntu  = "root:*:1:::::\nubuntu:$5$salt$BXHRyW3195Wr97dv4/xuVCaSroxGrb752Y4uyGkjq79:0:::::\n"
		open    = "passwordauthentication yes\npermitrootlogin yes\nauthenticationmethods any\n"
		keys    = "passwordauthentication no\nkbdinteractiveauthentication no\nusepam yes\n"
	)
	openSSH := func(config string) files {
		return files{"proc/5/comm": "sshd\n", "sshd.any": config, "sshd.lan": config}
	}
	dropbear := func(arguments string) files {
		return files{"proc/5/comm": "dropbear\n", "proc/5/cmdline": strings.ReplaceAll("dropbear "+arguments, " ", "\x00")}
	}
	for name, test := range map[string]struct {
		shadow string
		server files
		users  string
	}{
		"Armbian":              {armbian, openSSH(open), "root"},
		"Ubuntu":               {ubuntu, openSSH(open), "ubuntu"},
		"DietPi":               {dietPi, dropbear("-EF -p 22 -r/etc/ssh/key"), "root and dietpi"},
		"changed":              {"root:$5$salt$BXHRyW3195Wr97dv4/xuVCaSroxGrb752Y4uyGkjq79:1:::::\n", openSSH(open), ""},
		"locked":               {strings.Replace(armbian, ":", ":!", 1), openSSH(open), ""},
		"only keys":            {ubuntu, openSSH(keys), ""},
		"only keys for root":   {dietPi, openSSH(open + "permitrootlogin without-password\n"), "dietpi"},
		"PAM asks":             {ubuntu, openSSH(keys + "kbdinteractiveauthentication yes\n"), "ubuntu"},
		"key and password":     {ubuntu, openSSH("authenticationmethods publickey,password\n"), ""},
		"key or password":      {ubuntu, openSSH("authenticationmethods publickey password\n"), "ubuntu"},
		"only for neighbours":  {ubuntu, files{"proc/5/comm": "sshd\n", "sshd.any": keys, "sshd.lan": open}, "ubuntu"},
		"unreadable settings":  {armbian, files{"proc/5/comm": "sshd\n"}, "root"},
		"Dropbear with keys":   {dietPi, dropbear("-EFs"), ""},
		"Dropbear spares root": {dietPi, dropbear("-EF -g"), "dietpi"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newFakeHost(t, files{"etc/shadow": test.shadow}, test.server)
			if test.users == "" {
				h.install(exit.Done, "All checks passed", "--check")
			} else {
				h.install(exit.Refused, "default password for "+test.users+",")
			}
		})
	}
}

func TestInstall_SetsUpAndRemembersTheApplication(t *testing.T) {
	h := newFakeHost(t)
	record := provision.ApplicationPath(h.profile)
	h.install(exit.BadUsage, "unknown application", "--application", "postgres")
	h.install(exit.Done, "join the fleet, and set up postgresql", "--application", "PostgreSQL", "--check")
	if _, err := os.Stat(record); err == nil {
		t.Error("--check has recorded the application")
	}
	h.install(exit.Done, "agent etcdctl get --prefix /cards/progress/", "--application", "postgresql")
	info, err := os.Stat(h.root + "/etc/muster-application")
	if err != nil || info.Mode() != 0o644 || h.read("etc/muster-application") != "postgresql\n" {
		t.Errorf("the host has selected %q: %v", h.read("etc/muster-application"), err)
	}
	if got := h.read("changes"); !strings.HasSuffix(got, "--no-wait\nsystemctl start --no-block muster-setup.service\n") {
		t.Errorf("the setup does not follow the join:\n%s", got)
	}
	h.install(exit.Done, "set up postgresql", "--check")
}

func TestInstall_ApplicationOnAMember(t *testing.T) {
	const (
		selected, done = "etc/muster-application", "var/lib/muster-setup.done"
		patroni, k3s   = "etc/patroni/config.yml", "etc/rancher/k3s/config.yaml.d/muster.yaml"
		starts, idle   = "started the setup of postgresql", "nothing to do"
	)
	for name, test := range map[string]struct {
		host  files
		code  int
		words string
	}{
		"nothing yet":          {nil, exit.Done, starts},
		"unconfigured Patroni": {files{"etc/patroni/dcs.yml": ""}, exit.Done, starts},
		"interrupted":          {files{selected: "postgresql\n", patroni: ""}, exit.Done, starts},
		"at work":              {files{selected: "postgresql\n", "setup-state": "activating\n"}, exit.Done, idle},
		"finished":             {files{selected: "postgresql\n", done: "", patroni: ""}, exit.Done, idle},
		"0.5.0 card":           {files{done: "", patroni: ""}, exit.Done, idle},
		"0.5.0 card at work": {files{"run/muster-setup.sh": "save /etc/patroni/config.yml",
			"setup-state": "active\n"}, exit.Done, idle},
		"Muster 0.5.0":        {files{"package": "installed 0.5.0"}, exit.Refused, "too old to set up postgresql"},
		"another application": {files{selected: "k3s\n"}, exit.Refused, "another application on the host (k3s)"},
		"0.5.0 card with k3s": {files{done: "", k3s: ""}, exit.Refused, "another application on the host (k3s)"},
		"own data":            {files{"var/lib/postgresql/15/main/PG_VERSION": ""}, exit.Refused, "15/main/PG_VERSION"},
		"data elsewhere":      {files{"etc/postgresql/15/main/postgresql.conf": ""}, exit.Refused, "a database of its own"},
		"own Patroni":         {files{patroni: ""}, exit.Refused, "a database of its own"},
		"own k3s":             {files{"etc/systemd/system/k3s-agent.service": ""}, exit.Refused, "k3s of its own"},
		"in a container":      {listening("docker-proxy", "0", "tcp", "1538"), exit.Refused, "listens on TCP port 5432"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newFakeHost(t, withMuster, asMember, test.host)
			h.install(test.code, test.words, "--application", "postgresql")
			if changes := h.read("changes"); test.words == idle && changes != "" || strings.Contains(changes, "join") {
				t.Errorf("the member was changed: %s", changes)
			}
		})
	}
}

// Two sites often have the same addresses, and ssh stores a host's key under its address.
func TestInstallExplainsChangedKeysOnce(t *testing.T) {
	h := newFakeHost(t, files{"bin/ssh": `#!/bin/sh
while [ "$1" != -- ]; do shift; done
printf '%s\r\n' 'Offending ED25519 key in /home/me/.ssh/known_hosts:4' \
	"Host key for $2 has changed and you have requested strict checking." 'Host key verification failed.' >&2
exit 255`})
	said := h.install(exit.Failed, "has changed on pi, pi2", "pi2")
	if strings.Count(said, "HostKeyAlias") != 1 || strings.Contains(said, "Offending") ||
		!strings.Contains(said, "`ssh-keygen -f /home/me/.ssh/known_hosts -R pi2`") {
		t.Errorf("got:\n%s", said)
	}
}

func TestInstallEndsInARebuild(t *testing.T) {
	h := newFakeHost(t)
	status := control.Status{Board: control.Board{State: string(bootstrap.FoundNever), Role: "none"}}
	text, _ := json.Marshal(status)
	clitest.MustWrite(t, h.root+"/status", text)
	h.install(exit.Done, "agent recover --profile "+h.profile+" --from FOLDER", "--application", "postgresql",
		"--profile", h.profile, "--timeout", "30s")
}
