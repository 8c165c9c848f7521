package containers

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"muster/integration/outside"
)

// cutPower switches boards off at one instant. The kernel that the containers share would answer for one that is plugged in.
func (s *site) cutPower(victims ...*Board) {
	for _, b := range victims {
		b.findInit()
		b.wired.Unplug()
		s.away[b] = true
	}
	each(s.t, victims, (*Board).powerCut)
}

func (s *site) powerOn(on ...*Board) {
	for _, b := range on {
		b.wired.Plug()
		delete(s.away, b)
	}
	s.switchOn(on...)
}

func (s *site) cutPowerFor(d time.Duration, victims ...*Board) {
	s.cutPower(victims...)
	s.watch(d)
	s.powerOn(victims...)
}

func (s *site) unplugFor(d time.Duration, b *Board) {
	b.wired.Unplug()
	s.away[b] = true
	s.watch(d)
	b.wired.Plug()
	delete(s.away, b)
}

func (s *site) move(b *Board, subnet int) {
	b.wired.SetAddress(netip.MustParsePrefix(fmt.Sprintf("10.77.%d.%d/16", subnet, b.Index)))
}

// reflash gives boards new cards, which the owner prepares with the fleet's present profile and package.
func (s *site) reflash(victims ...*Board) {
	s.cutPower(slices.DeleteFunc(slices.Clone(victims), func(b *Board) bool { return !b.isOn() })...)
	s.repeat("cd " + cardReader + "; ls | grep -v '^\\(meta\\|user\\)-data$' | xargs rm -f; cd; agent card --yes --package " + s.version + ".deb")
	for _, b := range victims {
		s.flash(b)
	}
	s.powerOn(victims...)
}

// load starts to write so many megabytes into the table bulk, in one transaction for each ten. It ends at the first error.
func (s *site) load(megabytes int) {
	s.loading.Go(func() {
		_, err := s.writer.rows(s.t.Context(), "CREATE TABLE IF NOT EXISTS bulk (filler text)")
		for n := 0; n < megabytes && err == nil; n += 10 {
			_, err = s.writer.rows(s.t.Context(), tenMegabytes)
		}
	})
}

const tenMegabytes = "INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 10000)"

// insist keeps writing as a driver does that overrides the refusal, until the primary no longer lets it connect.
func (s *site) insist() {
	outside.Eventually(s.t, "a client that insists is shut out", takeOver, func(ctx context.Context) error {
		_, err := s.try(ctx, "export PGSERVICEFILE=service; "+fetchService+" >service; "+
			`while psql 'service=main target_session_attrs=primary' -c "BEGIN READ WRITE; `+tenMegabytes+`; COMMIT"; do :; done; false`)
		if strings.Contains(err.Error(), "pg_hba.conf rejects") {
			return nil
		}
		return err
	})
}

func (s *site) dropLoad() {
	s.loading.Wait()
	eventually(s.t, "the table of the load is dropped", func(ctx context.Context) error {
		_, err := s.writer.rows(ctx, "DROP TABLE IF EXISTS bulk")
		return err
	})
}

// loseThePrimaryInALoad unplugs the primary while one large transaction is far ahead of its replicas.
func (s *site) loseThePrimaryInALoad() {
	primary := s.primary()
	primary.wired.LimitLink(100_000_000)
	s.loading.Go(func() {
		_, _ = s.writer.rows(s.t.Context(), "CREATE TABLE bulk AS SELECT repeat('x', 1000) filler FROM generate_series(1, 300000)")
	})
	// Patroni compares the replicas with the position that the primary has last stored in etcd.
	s.watch(8 * time.Second)
	primary.wired.Unplug()
	s.away[primary] = true
	s.watch(6 * time.Second)
	outside.Eventually(s.t, "writes resume without the primary", takeOver, func(context.Context) error { return s.writer.works() })
	primary.wired.LimitLink(0)
	primary.wired.Plug()
	delete(s.away, primary)
	s.mustBeWhole("the loss of the primary in a load")
	s.dropLoad()
}

// fillCards leaves each card little room, and loads more than that.
func (s *site) fillCards(insists bool) {
	const megabytes = 700
	s.dropLoad()
	for _, b := range s.in {
		defer fillCard(s.t, b, megabytes)()
	}
	s.load(4 * megabytes)
	s.loading.Wait()
	if s.version != oldestVersion {
		outside.Eventually(s.t, "writes are refused, and the status says so", takeOver, func(context.Context) error {
			status, _, _ := s.look()
			refusal := s.writer.works()
			if refusal != nil && slices.Contains(status.Board.WarningIDs, "postgresql/full") {
				return nil
			}
			s.load(megabytes) // a checkpoint may have freed enough room meanwhile, which the status shows a moment later
			s.loading.Wait()
			return fmt.Errorf("it says: %s. The client's error is: %v", status.Health.Text, refusal)
		})
		if insists {
			s.insist()
		}
		s.note("%s", s.types("agent status || true"))
	}
	s.mustBeWhole("a load that fills the cards")
}

// remove takes a board out of the fleet with a command, and then gives it a new card.
func (s *site) remove(b *Board, command string) (said string) {
	// Once all other boards have been re-flashed, the laptop trusts none of them with a new secret. Its hint names a file.
	said = s.repeat(fmt.Sprintf(`set -o pipefail; %s %s 2>&1 | tee said || { grep -oP 'delete \K\S+json' said | xargs rm -f; false; }`,
		command, s.name(b)))
	s.in = slices.DeleteFunc(s.in, func(other *Board) bool { return other == b })
	s.mustBeWhole(command)
	if strings.Contains(command, "leave") && s.version != oldestVersion {
		awaitShell(s.t, b, "! pgrep --exact postgres")
	}
	s.in = append(s.in, b)
	s.reflash(b)
	return said
}

// replaceKeys runs a restore or a recovery, and gives Patroni the time of its lease to react badly.
func (s *site) replaceKeys(command string) {
	s.repeat(command)
	s.watch(25 * time.Second)
}

func (s *site) upgrade(version string) {
	s.providePackage(version)
	s.repeat(fmt.Sprintf("agent upgrade %s.deb --all --from %s.deb --yes", version, s.version))
	s.version = version
}
