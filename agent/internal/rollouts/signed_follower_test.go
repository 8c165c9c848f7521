package rollouts

import (
	"testing"

	"muster/internal/problem"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

func TestARebootIsFollowedUnderANewBootID(t *testing.T) {
	request := signedtest.Reboot(5)
	begun := signed.Record{Reboot: 4}.WithReboot(request, "a")
	for name, c := range map[string]struct {
		record   signed.Record
		boot     string
		followed int64
	}{
		"the same boot":                       {begun, "a", 4},
		"a second try in it":                  {begun.WithReboot(request, "a"), "a", 4},
		"an unknown boot":                     {begun, "", 4},
		"a new boot":                          {begun, "b", 5},
		"written by a version without the ID": {signed.Record{Reboot: 5}, "a", 5},
		"rewritten by that version":           {signed.Record{Reboot: 6, Rebooting: begun.Rebooting}, "a", 6},
	} {
		b := newTrusting(t)
		b.config.Boot = c.boot
		b.rootRecords(c.record)
		b.hear(b.owner.Sign(request))
		if asks := b.after(0).Text != ""; asks != (c.followed < 5) || b.Following().Reboot != c.followed {
			t.Errorf("%s: root is asked: %v; %+v", name, asks, b.Following())
		}
	}
}

// Root could not record the reboot, and the other boards must not wait for this one.
func TestARebootOfAllBoardsWaitsForRoomOnTheDisk(t *testing.T) {
	b := newTrusting(t)
	b.hear(b.owner.Sign(signedtest.Reboot(5)))
	for _, full := range []bool{true, false} {
		b.facts.State.Disk.Volume.Full = full
		asks := b.after(0).Text != ""
		if why := b.facts.Pending.Unable; asks == full || full && problem.Of(why).Remedy.Cause != problem.DiskStopsRollout.Code {
			t.Errorf("with a full disk: %v; root is asked: %v; %v", full, asks, why)
		}
	}
}
