package containers

import (
	"context"
	"os"
	"testing"

	"muster/internal/testtier"
)

// TestCardWaitsForDpkg holds each of dpkg's locks while the card's hook runs. Each release of dpkg has its own words
// for that.
func TestCardWaitsForDpkg(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	installed(t, suite(t)) // for the card folder
	for _, s := range []Suite{bookworm, newest} {
		t.Run(string(s), func(t *testing.T) {
			b := New(t, 1, s.bare()).Board(1)
			copyCard(b, cardPath(t))
			// The hook's pause says that it waits, and ends when the test has released a lock.
			b.WriteFile("/usr/local/bin/sleep",
				[]byte("#!/bin/sh\n: >/waits; while [ -e /waits ]; do /usr/bin/sleep 0.1; done\n"), 0o755)
			b.WriteFile("/root/hold", []byte(holdLock), 0o755)
			b.PowerOn()
			locks := []string{"lock-frontend", "lock"}
			for _, lock := range locks {
				must(t, b, "systemd-run", "--unit", lock, "/root/hold", "/var/lib/dpkg/"+lock)
				awaitOnCard(t, b, "/var/lib/dpkg/"+lock+".held")
			}
			must(t, b, "systemd-run", "--unit=muster-card", "sh", bootFolder+"vendor-data", "install")
			for _, lock := range locks {
				eventually(t, "the hook waits for "+lock, func(context.Context) error {
					_, err := os.Stat(b.upper("waits"))
					return err
				})
				must(t, b, "systemctl", "stop", lock)
				must(t, b, "rm", "/waits")
			}
			awaitOnCard(t, b, upgradeDir+"/muster_"+firstVersion+".deb")
		})
	}
}

// holdLock runs on the board, because dpkg looks up the holder's name there.
const holdLock = `#!/usr/bin/perl
use Fcntl;
open(my $lock, ">>", $ARGV[0]) or die $!;
my $whole = pack("s x62", F_WRLCK);
fcntl($lock, F_SETLKW, $whole) or die $!;
open(my $mark, ">", "$ARGV[0].held") or die $!;
sleep;
`
