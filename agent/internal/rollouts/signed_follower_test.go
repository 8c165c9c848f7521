package rollouts

import (
	"testing"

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
