package containers

import (
	"testing"

	"muster/internal/testtier"
)

// The control of all true power cuts in containers.
func TestCardLosesWhatWasNotSynced(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	b := New(t, 1, suite(t).bare()).Board(1)
	b.GiveCard()
	b.GiveDisk(16)
	b.PowerOn()
	const write = `for dir in /root /var/lib/muster; do rm -f $dir/loose; echo kept >$dir/synced; sync $dir/synced; done
		echo text | tee /root/loose >/var/lib/muster/loose`
	after := func(event func()) string {
		must(t, b, "sh", "-c", write)
		event()
		b.PowerCut()
		b.PowerOn()
		return must(t, b, "sh", "-c", "cat /root/synced /var/lib/muster/synced /root/loose /var/lib/muster/loose || :")
	}
	// Any sync(2) on the host flushes the card too, so the loss gets three tries.
	got, want := "", "kept\nkept"
	for try := 0; try < 3 && got != want; try++ {
		got = after(func() {})
	}
	if got != want {
		t.Errorf("after a power cut: %q", got)
	}
	if got := after(b.Reboot); got != want+"\ntext\ntext" {
		t.Errorf("after a reboot and a power cut: %q", got)
	}
}
