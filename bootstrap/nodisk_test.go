package bootstrap

import (
	"slices"
	"strings"
	"testing"
)

func TestStateDirectory(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*State)
		want string // part of the only warning; "": none
	}{
		"a disk": {same, ""},
		"memory, as allowed": {func(s *State) {
			s.Disk.Memory, s.Want.AcceptsLoss = "tmpfs at /var/lib", true
		}, "as `accept_data_loss`"},
		"memory, which the row tells of": {func(s *State) { s.Disk.Memory = "tmpfs at /var/lib" }, ""},
		"an allowance without need":      {func(s *State) { s.Want.AcceptsLoss = true }, ""},
		"a member whose directory cannot be renamed": {func(s *State) { s.Disk.Fixed = "etcd is a mount point" },
			"etcd is a mount point: data cannot be set aside"},
		"a file system with errors": {func(s *State) { s.Disk.Errors = 3 }, "the kernel found errors"},
		"a board that holds for it": {func(s *State) { s.Disk.Fixed, s.Row = "etcd is a mount point", NoDisk }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := voter()
			c.edit(&s)
			got := stateDirectory(s)
			if c.want == "" && len(got) != 0 || c.want != "" && (len(got) != 1 ||
				!strings.Contains(got[0].Text, c.want)) {
				t.Errorf("got %q, want …%s…", got, c.want)
			}
		})
	}
}

// TestWarningStaysTheSameWhileErrorsGrow: each other text would be one more line in the log, and one more write to a
// disk that fails.
func TestWarningStaysTheSameWhileErrorsGrow(t *testing.T) {
	s := voter()
	s.Disk.Errors = 1
	first := stateDirectory(s)
	if s.Disk.Errors = 2; len(first) != 1 || !slices.Equal(stateDirectory(s), first) {
		t.Errorf("got %q after %q", stateDirectory(s), first)
	}
}

// TestDataThatCannotBeSetAsideSaysWhy: the disk is neither full nor read-only where a
// mount point is in the way.
func TestDataThatCannotBeSetAsideSaysWhy(t *testing.T) {
	s := stopped()
	s.Disk.Intent, s.Disk.Fixed, s.Failed = Intent{Do: IntentSetAside}, "/var/lib/muster/etcd is a mount point",
		"device or resource busy"
	if a := Decide(s); a.Do != SetAside || !strings.HasPrefix(a.Hint, s.Disk.Fixed) ||
		strings.Contains(a.Hint, "full") {
		t.Errorf("%s: %s; %s", a.Do, a.Why, a.Hint)
	}
}
