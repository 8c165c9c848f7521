package adoption

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const checkCommand = "agent adopt --check --profile " + fleet.ProfilePath

// TestAdopt_LimitsOfTheProfile: --check refuses each limit that the cluster's clients would hit, and what it says to
// write into the profile keeps them working.
func TestAdopt_LimitsOfTheProfile(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.5.35").found("--max-request-bytes 3000000 --max-txn-ops 300")
	b := h.all[0]
	large := func(etcdctl, key string) {
		t.Helper()
		h.Must(b, "sh", "-c", "head -c 1900000 /dev/zero | tr '\\0' x | "+etcdctl+" put "+key)
	}
	for i := range 9 {
		large("etcdctl --endpoints "+plainURL(b, 2379), fmt.Sprint("large", i))
	}
	h.profile.Quota = "16MiB"
	text := string(h.profile.YAML())
	for _, key := range []string{"quota", "max_request_size", "max_txn_ops"} {
		b.WriteFile(fleet.ProfilePath, []byte(text), 0o600)
		line := h.printed(h.begin(b, checkCommand).ends(5), key+": ")
		text = strings.Replace(text, "  quota: 16MiB\n", "", 1) + "  " + line + "\n"
	}
	for _, b := range h.all {
		b.WriteFile(fleet.ProfilePath, []byte(text), 0o600)
	}
	h.adoptAll()
	h.adopted()
	large("agent etcdctl", "afterwards")
	var txn strings.Builder
	for i := range 300 {
		fmt.Fprintf(&txn, "put many%d x\n", i)
	}
	if _, stderr, code := b.ExecInput(t.Context(), "\n"+txn.String()+"\n\n", "agent", "etcdctl", "txn"); code != 0 {
		t.Errorf("a transaction of 300 operations: %s", stderr)
	}
	h.MustHold(b, "many299", "x")
}

// TestAdopt_Authentication: every version is refused, and the hint leads to a cluster with the same keys and users,
// which nobody can read without a login at any step.
func TestAdopt_Authentication(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	const patient = " --dial-timeout 30s --command-timeout 30s" // etcd hashes passwords slowly on purpose
	for _, version := range []string{"3.4", "3.5.35", "3.6.16"} {
		t.Run(version, func(t *testing.T) {
			h := newHandMade(t, version)
			h.all, h.profile.Boards, h.profile.Voters = h.all[:1], 1, 1
			b := h.found("").all[0]
			b.WriteFile(fleet.ProfilePath, h.profile.YAML(), 0o600)
			for _, line := range []string{"user add root:first", "user grant-role root root", "user add app:second",
				"role add app", "role grant-permission app readwrite app/ --prefix", "user grant-role app app",
				"auth enable"} {
				h.ctl(b, strings.Fields(line)...)
			}
			h.begin(b, "etcdctl --endpoints "+plainURL(b, 2379)+" --user app:second put app/key 2"+patient).ends(0)
			refusal := h.begin(b, checkCommand).ends(5, "authentication", "agent join --profile FILE", "`tls: true`")
			if strings.Contains(refusal, "auth disable") {
				t.Fatalf("the hint exposes the keys:\n%s", refusal)
			}
			withFile := func(words string) string {
				return strings.Replace(h.printed(refusal, words), "FILE", home+"/old.db", 1)
			}
			h.begin(b, withFile("etcdctl")+" --password first"+patient).ends(0)
			b.PowerCut() // stops the old server, which does not start by itself
			b.PowerOn()
			h.profile.NoTLS = false
			h.Join(h.profile.YAML(), b)
			h.Await("it has an empty cluster", h.all, outside.Whole(1, 0))
			h.begin(b, withFile("agent recover")+" --yes").ends(0)
			h.Eventually("it takes writes", h.Accepts(b, "new", "1"))
			h.begin(b, "agent etcdctl --user app:second get app/key"+patient).ends(0, "app/key\n2")
			h.begin(b, "agent etcdctl --user app:second put other 1"+patient).ends(1, "permission denied")
			// The old file names no fleet, so it does not count as another fleet's.
			h.Etcdctl(b, "del", "app/key")
			h.begin(b, "agent restore --missing --yes "+home+"/old.db").ends(0, "1 deleted key restored")
		})
	}
}
