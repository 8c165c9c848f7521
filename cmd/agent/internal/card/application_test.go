package card

import (
	"strings"
	"testing"
)

const (
	selectsK3s = "#cloud-config\nbootcmd:\n  - echo k3s >/etc/muster-application\n"
	// The end of the setup that 0.4.0 and 0.5.0 put into user-data.
	oldK3sSetup = "#cloud-config\nbootcmd:\n  - |\n    [ -e /var/lib/muster-setup.done ] ||\n" +
		"      systemd-run --quiet --no-block --unit=muster-setup --description='Set up k3s' \\\n"
)

func TestApplicationLeavesUserDataAlone(t *testing.T) {
	want := contents(t, "new")
	want.Application = "k3s"
	for name, text := range map[string]string{
		"the Imager's":   imagerUserData,
		"empty":          "",
		"a template":     "## template: jinja\n#cloud-config\n{% if v1.distro %}\nhostname: {{ v1.x }}\n{% endif %}\n",
		"a repeated key": "#cloud-config\nbootcmd: [a]\nbootcmd: [b]\n",
		"an end marker":  "#cloud-config\nlocale: false\n...\n",
		"multipart":      "Content-Type: multipart/mixed; boundary=x\nMIME-Version: 1.0\n\n--x\n\n#!/bin/sh\n--x--\n",
		"a script":       "#!/bin/sh\n",
		"copied by hand": selectsK3s,
		"an old setup":   oldK3sSetup,
		"in a comment":   "#cloud-config\n# - echo postgresql >/etc/muster-application\n",
	} {
		after, shown := ubuntu.with(files{userData: text}).prepared(t, want)
		if after[userData] != text || after[applicationFile] != "k3s\n" || !strings.Contains(shown, "sets up k3s") {
			t.Errorf("%s: user-data is %q, and %s is %q:\n%s", name, after[userData], applicationFile,
				after[applicationFile], shown)
		}
	}
}

func TestAnotherApplication(t *testing.T) {
	want := contents(t, "new")
	want.Application = "postgresql"
	for name, tc := range map[string]struct {
		card  files
		cause string
		cure  files
	}{
		"copied by hand": {ubuntu.with(files{userData: selectsK3s}), "card/sets-up-other", files{userData: ""}},
		"an old setup":   {ubuntu.with(files{userData: oldK3sSetup}), "card/sets-up-other", files{userData: ""}},
		"a used card": {bootedPiOS.with(files{applicationFile: byteOrderMark + "k3s\r\n"}), "card/other-application",
			files{applicationFile: absent}},
		"a new card": {card: piOS.with(files{applicationFile: "k3s\n"})},
	} {
		if _, err := tc.card.card(t).Changes(want); causeOf(err) != tc.cause {
			t.Errorf("%s: %v, want %q", name, err, tc.cause)
		}
		if after, _ := tc.card.with(tc.cure).prepared(t, want); after[applicationFile] != "postgresql\n" {
			t.Errorf("%s: the card selects %q", name, after[applicationFile])
		}
	}
}

func TestLastBootShowsTheApplication(t *testing.T) {
	for want, f := range map[string]files{
		"Application: none\n":        {},
		"Application: postgresql\n":  {applicationFile: "postgresql\r\n"},
		"Application: k3s\n":         {applicationFile: "postgresql\n", userData: oldK3sSetup},
		"Application: none, because": {applicationFile: "Postgre SQL\n"},
	} {
		if got, err := piOS.with(f).card(t).LastBoot(); err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("want %q in: %s (%v)", want, got, err)
		}
	}
}
