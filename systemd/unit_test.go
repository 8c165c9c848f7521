package systemd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
)

func TestTextDiffersInThePathOnly(t *testing.T) {
	for _, name := range Units {
		got, err := Text(name, "/usr/bin/agent")
		if err != nil {
			t.Fatal(err)
		}
		other, err := Text(name, "/usr/local/bin/agent-1.2_3+x")
		if err != nil {
			t.Fatal(err)
		}
		if strings.ReplaceAll(other, "/usr/local/bin/agent-1.2_3+x", "/usr/bin/agent") != got {
			t.Errorf("%s: more than the path differs", name)
		}
		for _, want := range []string{"\nExecStart=/usr/bin/agent ", "\nExecPaths=/usr/bin/agent\n"} {
			if isService(name) && name != MountUnit && !strings.Contains(got, want) { // that one runs only systemctl
				t.Errorf("%s lacks %q", name, want)
			}
		}
		if strings.Contains(got, binPlaceholder) || strings.Contains(got, "{{") || !ours(got) {
			t.Errorf("%s is not rendered, or would not be known as ours:\n%s", name, got)
		}
		for _, bad := range []string{"", "agent", "./agent", "/usr/bin/../agent", "/usr/bin/", "/a b", "/a%n",
			"/a\nUser=root", "/{{Name}}", `/a"`, "/a$b", "/ä"} {
			if text, err := Text(name, bad); err == nil {
				t.Errorf("%s for %q: no error:\n%s", name, bad, text)
			}
		}
	}
}

// settings are the lines of a unit, each under its section.
func settings(text string) map[string][]string {
	all, section := map[string][]string{}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			section = line
		} else if key, value, ok := strings.Cut(line, "="); ok && !strings.HasPrefix(line, "#") {
			all[section+key] = append(all[section+key], value)
		}
	}
	return all
}

func TestWhatTheAgentRestsOn(t *testing.T) {
	text, err := Text(Unit, "/usr/bin/agent")
	if err != nil {
		t.Fatal(err)
	}
	has := settings(text)
	for key, want := range map[string]string{
		"[Unit]StartLimitIntervalSec":       "0", // never gives up
		"[Service]Type":                     "notify",
		"[Service]NotifyAccess":             "main",
		"[Service]ExecStart":                "/usr/bin/agent run",
		"[Service]Restart":                  "always", // also after the agent's own end
		"[Service]RestartSec":               "100ms",  // clients wait; see Begin
		"[Service]WatchdogSec":              "60s",
		"[Service]TimeoutStopSec":           "75s",
		"[Service]FileDescriptorStoreMax":   "1", // the local endpoint's socket
		"[Service]KillMode":                 "mixed",
		"[Service]OOMPolicy":                "continue",
		"[Service]User":                     "_muster",
		"[Service]StateDirectory":           "muster",
		"[Service]StateDirectoryMode":       "0700",
		"[Service]RuntimeDirectory":         "muster",
		"[Service]RuntimeDirectoryPreserve": "restart", // what one agent leaves for the next
		"[Service]CapabilityBoundingSet":    "",
		"[Service]AmbientCapabilities":      "",
		"[Install]WantedBy":                 "multi-user.target",
	} {
		if got := has[key]; len(got) != 1 || got[0] != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
	// A board must never give up, so muster-mount.service has to retry each status that systemd does not.
	mount, err := os.ReadFile("muster-mount.service")
	for status := range strings.FieldsSeq(strings.Join(has["[Service]RestartPreventExitStatus"], " ")) {
		if err != nil || !strings.Contains(string(mount), "|failed/"+status) {
			t.Errorf("nothing starts the agent after exit status %s (%v)", status, err)
		}
	}
	// Each of these has kept an agent from starting, from being fed or from being
	// asked, or does nothing on half of the boards.
	for _, key := range []string{"PrivateUsers", "ProtectHostname", "ProcSubset", "MemoryHigh", "MemoryMax",
		"DynamicUser", "RootDirectory",
		"IPAddressDeny", "LoadCredential"} {
		if got, there := has["[Service]"+key]; there {
			t.Errorf("%s=%q", key, got)
		}
	}
	for _, after := range has["[Unit]After"] {
		if strings.Contains(after, "network-online") || strings.Contains(after, "time-sync") {
			t.Errorf("After=%s can hold a boot for ever", after)
		}
	}
}

// TestUnitsStartOnABadCard shows this under systemd, but only in the release check.
func TestNoUnitNeedsRoomOnTheDiskToStart(t *testing.T) {
	for _, name := range Units {
		text, err := Text(name, "/usr/bin/agent")
		if err != nil {
			t.Fatal(err)
		}
		has := settings(text)
		if got := has["[Service]PrivateDevices"]; got != nil {
			t.Errorf("%s has PrivateDevices=%s", name, got)
		}
		// The agent's own directory is made at its first start, which follows the installation.
		for _, dir := range has["[Service]StateDirectory"] {
			line := "\nd /var/lib/" + dir + " " + strings.Join(has["[Service]StateDirectoryMode"], "") + " "
			if name != Unit && !strings.Contains(tmpfilesText, line) {
				t.Errorf("%s would have to create %s, or change its mode", name, dir)
			}
		}
	}
}

// Which fleet a board is of stands in its state directory, which may be on another disk.
func TestProfileWaitsForTheStateDirectory(t *testing.T) {
	text, err := Text(ProfileUnit, "/usr/bin/agent")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/boot/firmware", "/var/lib/muster"} {
		if got := settings(text)["[Unit]RequiresMountsFor"]; len(got) != 1 || !slices.Contains(strings.Fields(got[0]),
			dir) {
			t.Errorf("it requires the mounts of %q, want those of %s too", got, dir)
		}
	}
}

// Only a program that asks for it waits for the cluster: a boot without a quorum goes on.
func TestNothingWaitsThatDoesNotAsk(t *testing.T) {
	for _, name := range Units {
		text, err := Text(name, "/usr/bin/agent")
		if err != nil {
			t.Fatal(err)
		}
		has := settings(text)
		if quorum := name == QuorumUnit || name == QuorumTarget; quorum && len(has["[Install]WantedBy"]) > 0 {
			t.Errorf("%s is started at boot: %q", name, has["[Install]WantedBy"])
		}
		for key, values := range has {
			for _, value := range values {
				if name != QuorumTarget && strings.Contains(value, QuorumUnit) {
					t.Errorf("%s has %s=%s", name, key, value)
				}
			}
		}
	}
}

// analyze runs systemd-analyze(1) over the units that match, of which edit changes the text.
func analyze(t *testing.T, only func(unit string) bool, edit func(string) string, args ...string) (output string,
	failed bool) {
	t.Helper()
	boards.RequirePrograms(t, map[string]string{"systemd-analyze": "systemd"})
	dir := t.TempDir()
	for _, name := range Units {
		text, err := Text(name, "/bin/sh") // verify wants a program that is there
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(dir, fileName(name))
		if err := os.WriteFile(file, []byte(edit(text)), 0o644); err != nil {
			t.Fatal(err)
		}
		if only(name) {
			args = append(args, file)
		}
	}
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", args...).CombinedOutput()
	if strings.Contains(string(out), "unrecognized option '--offline") {
		boards.Refuse(t, "systemd-analyze security --offline needs systemd 250")
	}
	return string(out), err != nil
}

func asItIs(text string) string { return text }

func anyUnit(string) bool { return true }

func TestExposure(t *testing.T) {
	limit := []string{"security", "--offline=true", "--no-pager", "--threshold=15"}
	if out, failed := analyze(t, func(unit string) bool { return unit == Unit }, asItIs, limit...); failed {
		t.Errorf("the agent is above 1.5:\n%s", out)
	}
	// The rating does not know that DevicePolicy=closed denies the same devices.
	rated := strings.NewReplacer("\nDevicePolicy=closed\n", "\nDevicePolicy=closed\nPrivateDevices=yes\n").Replace
	if out, failed := analyze(t, isService, rated, limit...); failed {
		t.Errorf("above 1.5:\n%s", out)
	}
	weaker := func(text string) string { return strings.Replace(rated(text), "\nCapabilityBoundingSet=\n", "\n", 1) }
	if out, failed := analyze(t, isService, weaker, limit...); !failed {
		t.Errorf("with all capabilities it is not above 1.5, so nothing is measured:\n%s", out)
	}
}

func TestSystemdKnowsEachLine(t *testing.T) {
	verify := func(edit func(string) string) (about []string) {
		out, _ := analyze(t, anyUnit, edit, "verify", "--man=no")
		for line := range strings.Lines(out) {
			if strings.Contains(line, Unit) { // of the host's own units it tells too
				about = append(about, line)
			}
		}
		return about
	}
	if got := verify(asItIs); len(got) > 0 {
		t.Errorf("systemd-analyze verify: %q", got)
	}
	misspelt := func(text string) string { return strings.Replace(text, "LimitCORE=", "LimitKORE=", 1) }
	if got := verify(misspelt); len(got) == 0 {
		t.Error("a key that systemd does not know was not told of, so nothing is verified")
	}
}

// What systemd does with the account and the folder, on a root of our own.
func TestAccountAndFolder(t *testing.T) {
	for _, program := range []string{"systemd-sysusers", "systemd-tmpfiles"} {
		if _, err := exec.LookPath(program); err != nil {
			boards.Refuse(t, program+" is not on this machine")
		}
	}
	if os.Geteuid() != 0 {
		boards.Refuse(t, "only root can make accounts")
	}
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "etc"), 0o755); err != nil {
		t.Fatal(err)
	}
	for range 2 { // what is there stays
		if _, err := command(t.Context(), sysusersText, "systemd-sysusers", "--root="+root, "-"); err != nil {
			t.Fatal(err)
		}
		if _, err := command(t.Context(), tmpfilesText, "systemd-tmpfiles", "--root="+root, "--create",
			"-"); err != nil {
			t.Fatal(err)
		}
	}
	for file, want := range map[string]string{"passwd": ":Muster agent:/var/lib/muster:/usr/sbin/nologin\n",
		"group": "_muster:"} {
		data, err := os.ReadFile(filepath.Join(root, "etc", file))
		if err != nil || strings.Count(string(data), "_muster") != 1 || !strings.Contains(string(data), want) {
			t.Errorf("%s: %v\n%s", file, err, data)
		}
	}
	for _, dir := range []string{"etc/muster", "var/lib/muster-certs"} {
		if info, err := os.Stat(filepath.Join(root, dir)); err != nil || info.Mode() != os.ModeDir|0o755 {
			t.Errorf("/%s: %v, %v", dir, info, err)
		}
	}
}

// Each start of the agent also starts the units that it wants. An agent that cannot start would use up their start
// limits within a second, and they would still be down when it works again.
func TestWantedUnitsOutlastACrashLoop(t *testing.T) {
	of := func(unit string) map[string][]string {
		text, err := Text(unit, "/usr/bin/agent")
		if err != nil {
			t.Fatal(err)
		}
		return settings(text)
	}
	for unit := range strings.FieldsSeq(strings.Join(of(Unit)["[Unit]Wants"], " ")) {
		if got := of(unit)["[Unit]StartLimitIntervalSec"]; !slices.Equal(got, []string{"0"}) {
			t.Errorf("%s has StartLimitIntervalSec=%v, want 0", unit, got)
		}
	}
}
