package agent

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/agent/internal/monitor"
	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/discovery"
	"muster/profiles"
)

// TestReportTellsOfTheCertificates: the report shows that they never expire, and a renewal error until renewal
// succeeds. A board without certificates reports none.
func TestReportTellsOfTheCertificates(t *testing.T) {
	secret, err := profiles.NewSecret(strings.NewReader(strings.Repeat("s", 32)))
	if err != nil {
		t.Fatal(err)
	}
	p := &profiles.Profile{Cluster: "lab", Secret: secret}
	authority, err := p.Authority()
	if err != nil {
		t.Fatal(err)
	}
	s := &board{dir: newDir(t), log: zerolog.Nop(), host: "pi-1", record: statedir.Record{ID: "a"},
		config: Config{Address: netip.MustParseAddr("127.0.0.1")}}
	f := &fleet{profile: p, monitor: monitor.NewCluster(""), address: address{ip: s.config.Address},
		certificates: certificates{authority: authority}}
	f.issuer.Open(s.dir.Path(), s.log)
	// tell returns the board's answer to doctor.
	tell := func() control.Reports {
		server := api.NewServer(&peer.Router{})
		server.Publish(&api.View{Files: f.certificates.files, CertificateError: f.certificates.trouble,
			Issuer: &f.issuer})
		go func() { (<-server.RollCalls) <- nil }()
		r, err := server.Reports(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	if err := f.certify(s); err != nil || tell().Boards[0].Certificate != nil {
		t.Errorf("without TLS: %v, %+v", err, tell().Boards[0].Certificate)
	}
	p.Etcd.TLS = true
	if err := f.certify(s); err != nil {
		t.Fatal(err)
	}
	if c := tell().Boards[0].Certificate; c == nil || c.Until != nil || c.From.Unix() != 0 || c.Trouble != "" {
		t.Errorf("up to date: %+v", c)
	}
	for _, days := range []int{0, 30} {
		if _, err := f.issuer.Issue(control.Application{Name: "laptop", Dir: "/laptop", Days: days},
			"", nil); err != nil {
			t.Fatal(err)
		}
	}
	if lent := tell().Certificates; len(lent) != 2 || lent[0].Name != "laptop" || lent[0].Serial+lent[1].Serial != "" ||
		(lent[0].Until == nil) == (lent[1].Until == nil) {
		t.Errorf("of applications elsewhere: %+v", lent)
	}
	// A file where a directory should be stops root too.
	pki, moved := s.dir.Path("pki"), s.dir.Path("moved")
	if err := os.Rename(pki, moved); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(pki, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	err = f.certify(s)
	if c := tell().Boards[0].Certificate; err == nil || c == nil || c.Trouble != err.Error() {
		t.Errorf("they cannot be written: %v, %+v", err, c)
	}
	if err := os.Remove(pki); err != nil {
		t.Fatal(err)
	}
	if err := f.certify(s); err != nil || tell().Boards[0].Certificate.Trouble != "" {
		t.Errorf("they can be written again: %v, %+v", err, tell().Boards[0].Certificate)
	}
}

// The kernel interrupts a list of addresses that changes meanwhile.
func TestCertificateKeepsAddressesThatCannotBeRead(t *testing.T) {
	var c certificates
	own, other := netip.MustParseAddr("10.0.0.5"), netip.MustParsePrefix("10.1.0.5/24")
	view := discovery.Network{Links: []discovery.Link{{Up: true}}, Addrs: []discovery.Addr{{Prefix: other}}}
	c.ownAddresses(&board{}, own, func() (discovery.Network, error) { return view, nil })
	got := c.ownAddresses(&board{}, own, func() (discovery.Network, error) { return discovery.Network{}, os.ErrInvalid })
	if want := []netip.Addr{own, other.Addr()}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
