package backup

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
)

func TestWhatASnapshotLacks(t *testing.T) {
	of := func(fleet string, secrets, replaced string) *control.Origin {
		return &control.Origin{Format: snapshots.ManifestFormat, Fleet: fleet, Secrets: strings.Fields(secrets),
			Replaced: strings.Fields(replaced)}
	}
	for name, c := range map[string]struct {
		origin         *control.Origin
		refusal, lacks string
	}{
		"of this fleet":        {of("lab", "b", "a"), "", ""},
		"during a rotation":    {of("lab", "a b", ""), "", ""},
		"before a rotation":    {of("lab", "a", ""), "", "issue those certificates again"},
		"before a known one":   {of("lab", "y", ""), "", "has been changed since"},
		"of a namesake":        {of("lab", "x", ""), "", "may come from another fleet with the same name"},
		"the profile is older": {of("lab", "c", "b a"), "--from 'my file' --other-fleet", "those of expelled boards"},
		"a secret used again":  {of("lab", "b", "c b"), "", ""},
		"without a manifest":   {nil, "", "revoked certificates will work again"},
		"of another fleet":     {of("prod", "x", ""), "--from 'my file' --other-fleet", `fleet "prod"`},
		"of a newer version":   {&control.Origin{Format: snapshots.ManifestFormat + 1}, "newer version", "fleet"},
	} {
		now := *of("lab", "b", "y")
		refusal, lacks := originRefusal(c.origin, now, "my file", false).Text(), originLacks(c.origin, now).Text()
		if still := originRefusal(c.origin, now, "my file", true); strings.Contains(refusal, "--other-fleet") &&
			still.ID != "" {
			t.Errorf("%s: refused in spite of --other-fleet: %s", name, still.Text())
		}
		for _, is := range [][2]string{{refusal, c.refusal}, {lacks, c.lacks}} {
			if got, want := is[0], is[1]; !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
	}
}

// Snapshots leave the boards, so they must not carry passwords.
func TestManifestHasNoPassword(t *testing.T) {
	const password = "GATEWAYPASSWORD"
	entry := applications.Entry{Serial: "4" + strings.Repeat("1", 35), Name: "web", Password: password, Revoked: true}
	var issuer applications.Issuer
	issuer.Open(t.TempDir(), zerolog.Nop())
	if err := issuer.Hear(applications.Register{entry}); err != nil {
		t.Fatal(err)
	}
	if text := string(Config{Issuer: &issuer}.manifest()); !strings.Contains(text, entry.Serial) ||
		!strings.Contains(text, `"revoked":1`) || strings.Contains(text, password) {
		t.Errorf("manifest: %s", text)
	}
	if known, _ := issuer.Known(); known[0].Password != password {
		t.Error("the register has lost the password")
	}
}
