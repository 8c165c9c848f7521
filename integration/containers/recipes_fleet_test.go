package containers

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
)

// clocklessChrony keeps chronyd from the clock, which containers share with the host: by -x, and without the capability.
const clocklessChrony = `[Unit]
ConditionCapability=
ConditionPathExists=/run/chrony-wanted
[Service]
CapabilityBoundingSet=~CAP_SYS_TIME
ExecStart=
ExecStart=!/usr/sbin/chronyd -x
`

// toolFleet founds three voters with the programs of ansible.md and clocks.md, all with one host name.
func toolFleet(t *testing.T, s Suite) *Fleet {
	t.Helper()
	f := New(t, 3, Image{over: debian{suite: s, with: "tools", more: []string{"ansible-core", "chrony", "jq"}}})
	debPath(t, firstVersion)
	for _, b := range f.Boards() {
		b.WriteFile("/etc/systemd/system/chrony.service.d/test.conf", []byte(clocklessChrony), 0o644)
		b.WriteFile("/etc/hostname", []byte("raspberrypi\n"), 0o644)
	}
	f.PowerOn()
	for _, b := range f.Boards() {
		install(t, b, firstVersion)
	}
	joinAll(t, f.Boards(), newProfile(t, f.Board(1), "--cluster", "lab", "--boards", "3"))
	return f
}

func tryAnsible(t *testing.T, s Suite) {
	f := toolFleet(t, s)
	all := f.Boards()
	typeSection(t, f, "recipes/ansible.md", "An inventory for Ansible", all...)
	lists := func(what string, on ...*Board) {
		eventually(t, what, func(ctx context.Context) error {
			text, err := try(ctx, on[0], "ansible-inventory", "-i", "/root/inventory", "--list")
			if err != nil {
				return err
			}
			var inventory struct {
				Voters struct{ Hosts []string }
				Meta   struct{ Hostvars map[string]json.RawMessage } `json:"_meta"`
			}
			err = json.Unmarshal([]byte(text), &inventory)
			missing := slices.ContainsFunc(on, func(b *Board) bool { return !strings.Contains(text, `"`+b.Address()+`"`) })
			if err != nil || missing || len(inventory.Voters.Hosts) != len(on) || len(inventory.Meta.Hostvars) != len(on) {
				return fmt.Errorf("want %d voters with their addresses: %s, %v", len(on), text, err)
			}
			t.Log(inventory.Voters.Hosts)
			return nil
		})
	}
	lists("three boards of one name", all...)
	all[2].PowerCut()
	lists("one is off", all[:2]...)
}

func tryClocks(t *testing.T, s Suite) {
	f := toolFleet(t, s)
	all := f.Boards()
	for _, b := range all {
		// Bit 25 is CAP_SYS_TIME. Debian's pool becomes one that never resolves, as without internet.
		must(t, b, "sh", "-ec", `held=$(sed -n 's/^CapBnd:\t//p' /proc/1/status); test $((0x$held >> 25 & 1)) = 0
sed -i 's/^pool [^ ]*/pool pool.invalid/' /etc/chrony/chrony.conf; touch /run/chrony-wanted`)
	}
	typeSection(t, f, "recipes/clocks.md", "Agreeing clocks without internet", all...)
	follow := func(what string, first *Board, others ...*Board) {
		outside.Eventually(t, what, takeOver, func(ctx context.Context) error {
			for _, b := range append([]*Board{first}, others...) {
				got, err := try(ctx, b, "chronyc", "-c", "sources")
				right := strings.Contains(got, ",*,"+first.Address()+",")
				if b == first {
					right = !strings.Contains(got, ",*,")
				}
				if err != nil || !right {
					return fmt.Errorf("board %d does not follow board %d: %s, %v", b.Index, first.Index, got, err)
				}
			}
			return nil
		})
	}
	follow("all follow the lowest address", all[0], all[1], all[2])
	all[0].wired.SetAddress(netip.MustParsePrefix("10.77.9.9/16"))
	follow("that board has a higher address", all[1], all[0], all[2])
	all[1].PowerCut()
	follow("the next one is off", all[2], all[0])
}

func tryTwoBoards(t *testing.T, s Suite) {
	const page = "recipes/two-boards.md"
	f := New(t, 2, installed(t, s))
	f.PowerOn()
	all := f.Boards()
	for _, o := range sectionCommands(t, page, "Set it up") { // the first board stands in for the laptop
		must(t, all[0], "env", "HOME=/root", "sh", "-c", strings.Replace(o.command, " init ", " init --no-passphrase ", 1))
	}
	must(t, all[0], "mv", "/root/.config/muster/profile.yaml", "/root/lab.yaml")
	shareFiles(t, f, "/root")
	// The minutes become seconds. The standby must take its snapshots unasked.
	each(t, all, func(b *Board) error {
		return obey(t.Context(), b, "/root", "sed -i 's/every: 10m/every: 10s/' lab.yaml; agent join --profile lab.yaml")
	})
	voter, standby := all[0], all[1]
	if awaitPlaces(t, "founded", 1, all...)[0].Board.Role != "voter" {
		voter, standby = standby, voter
	}
	for _, card := range []string{"old", "new"} {
		put := must(t, standby, "agent", "etcdctl", "put", card, "kept", "-w", "json")
		name := regexp.MustCompile(`\b\d{4}-` + regexp.MustCompile(`"revision":(\d+)`).FindStringSubmatch(put)[1] + `\b`)
		var snapshot string
		outside.Eventually(t, "the standby has a snapshot", takeOver, func(ctx context.Context) error {
			list, err := try(ctx, standby, "agent", "snapshot", "list")
			if snapshot = name.FindString(list); snapshot == "" {
				return fmt.Errorf("no %s in %s, %v", name, list, err)
			}
			return nil
		})
		voter.PowerCut()
		eventually(t, "the standby misses the voter", func(ctx context.Context) error {
			_, err := try(ctx, standby, "agent", "recover", "--check", "--from", snapshot, "--gone", voter.Hostname())
			return err
		})
		// With --profile, a board acts as a laptop.
		types := func(on *Board, section string) {
			for _, o := range sectionCommands(t, page, section) {
				t.Log(must(t, on, "env", "HOME=/root", "sh", "-c", strings.NewReplacer("SNAPSHOT", snapshot, "BOARD",
					voter.Hostname(), "STANDBY", standby.Address(), "ADDRESS", voter.Address()).Replace(o.command)+
					" --profile /root/lab.yaml"))
			}
		}
		types(standby, "When the voter is lost")
		must(t, standby, "agent", "etcdctl", "put", "after-"+card, "kept")
		if card == "new" {
			voter.Wipe()
			voter.WriteFile(bootProfile, []byte(must(t, standby, "cat", "/root/lab.yaml")+"\n"), 0o600)
		}
		voter.PowerOn()
		if card == "old" {
			await(t, "it reports two clusters", []*Board{voter}, outside.InState("two-clusters"))
			types(all[0], "If the old card returns") // it has the signing key
		}
		voter, standby = standby, voter
		awaitPlaces(t, "the "+card+" card stands by", 1, all...)
		for _, key := range []string{card, "after-" + card} {
			if got := must(t, standby, "agent", "etcdctl", "get", "--print-value-only", key); got != "kept" {
				t.Errorf("%s is %q", key, got)
			}
		}
	}
}
