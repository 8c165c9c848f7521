package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

func TestCertificates(t *testing.T) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	day := func(n int) *time.Time { return new(now.AddDate(0, 0, n)) }
	// issued is a certificate for ninety days, of which some are left.
	issued := func(name string, left int) control.Certificate {
		return control.Certificate{Name: name, Issued: *day(left - 90), Until: day(left)}
	}
	const copyIt = " | then copy the new files to the machine where laptop runs"
	for name, c := range map[string]struct {
		plant func(*control.Reports)
		grade problem.Grade // "": there is no finding
		want  string
	}{
		"boards of the version before tell nothing": {func(r *control.Reports) {
			for i := range r.Boards {
				r.Boards[i].Certificate = nil
			}
		}, "", ""},
		"one of them does not matter": {func(r *control.Reports) { r.Boards[1].Certificate = nil }, problem.Fine,
			"no certificate has an expiry date"},
		"the earliest end": {func(r *control.Reports) {
			r.Boards[2].Certificate.Until = day(300)
			r.Certificates = []control.Certificate{issued("laptop", 89), issued("phone", 15)}
		}, problem.Fine, "the next certificate to expire belongs to phone and expires on 2027-03-16"},
		"a board's own one has ended": {func(r *control.Reports) { r.Boards[1].Certificate.Until = day(-1) }, problem.Broken,
			"the certificate of pi-2 expired on 2027-02-28, so the other boards reject it | " +
				"on pi-2:  agent service restart --now"},
		"a board's own one is not valid yet": {func(r *control.Reports) {
			r.Boards[1].Certificate.From, r.Boards[1].Clock = *day(-9), *day(-10)
			r.Boards[1].Ahead = -10 * 24 * 3600
		}, problem.Broken, "the clock on pi-2 is wrong: it shows 2027-02-19, which is outside the validity period of its " +
			"certificate | " +
			"on pi-2:  timedatectl set-ntp true"},
		"the board that asks has the wrong clock": {func(r *control.Reports) {
			r.Boards[0].Clock, r.Boards[0].Certificate.Until = *day(400), day(300)
			r.Boards[1].Ahead, r.Boards[2].Ahead = -400*24*3600, -400*24*3600
			r.Certificates = []control.Certificate{issued("laptop", 80)}
		}, problem.Broken, "the clock on pi-1 is wrong: it shows 2028-04-04, which is outside the validity period of its " +
			"certificate | " +
			"on pi-1:  timedatectl set-ntp true"},
		"a board cannot renew its own one": {func(r *control.Reports) {
			r.Boards[2].Certificate.Trouble = "write certificates: read-only file system"
		}, problem.Broken, "pi-3 cannot renew its certificates: write certificates: read-only file system | " +
			"check that the board's disk is writable and has free space. Its agent retries automatically"},
		"an application's ends soon": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{issued("laptop", 14)}
		}, problem.Weak, "the certificate of the application \"laptop\" expires on 2027-03-15, and is not renewed automatically | " +
			"issue a new certificate:  agent cert issue laptop --out laptop --days 90" + copyIt},
		"an application's has ended": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{issued("laptop", 0)}
			r.Certificates[0].Gateway = true
		}, problem.Weak, "the certificate of the application \"laptop\" expired on 2027-03-01, and is not renewed automatically | " +
			"issue a new certificate:  agent cert issue laptop --out laptop --days 90 --gateway" + copyIt},
		"an application's is of the former secret": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{{Name: "laptop", Former: true}, {Name: "laptop", Former: true},
				{Name: "laptop", Gateway: true}}
		}, problem.Weak, "the certificate of the application \"laptop\" was issued under the old secret, so it will stop " +
			"working after `agent rotate --finish` | issue a new certificate:  agent cert issue laptop --out " +
			"laptop" + copyIt +
			" | if laptop is no longer in use:  agent cert revoke laptop"},
		"it was issued again with the new secret": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{{Name: "laptop", Former: true}, issued("laptop", 88)}
		}, problem.Fine, "the next certificate to expire belongs to laptop and expires on 2027-05-28"},
		"it was replaced": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{issued("laptop", 3), issued("laptop", 88)}
		}, problem.Fine, "the next certificate to expire belongs to laptop and expires on 2027-05-28"},
		"it was replaced by one without an end": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{issued("laptop", 3), {Name: "laptop", Issued: now}}
		}, problem.Fine, "no certificate has an expiry date"},
		"that of another application does not replace it": {func(r *control.Reports) {
			r.Certificates = []control.Certificate{issued("laptop", 3), issued("phone", 88)}
		}, problem.Weak, "the certificate of the application \"laptop\" expires on 2027-03-04, and is not renewed automatically | " +
			"issue a new certificate:  agent cert issue laptop --out laptop --days 90" + copyIt},
	} {
		r := three()
		for i := range r.Boards {
			r.Boards[i].Clock, r.Boards[i].Certificate = now, &control.Validity{From: time.Unix(0, 0)}
		}
		c.plant(&r)
		found := slices.DeleteFunc(findings(r), func(f Finding) bool { return f.ID != "certificates" })
		var grade problem.Grade
		var got string
		for _, f := range found {
			grade, got = f.Grade, got+strings.Join(append([]string{f.Fault}, f.Remedy.Steps.Lines()...), " | ")
		}
		if grade != c.grade || got != c.want {
			t.Errorf("%s: %s\ngot  %q\nwant %q", name, grade, got, c.want)
		}
	}
}

// A script that took every step would issue a certificate and then revoke it.
func TestRevokingIsAnAlternativeToIssuing(t *testing.T) {
	old := control.Certificate{Name: "web", Former: true}
	steps := ofFormerSecret(old, []control.Certificate{old}, time.Now())[0].Remedy.Steps
	issue, revoke := steps[0], steps[len(steps)-1]
	if issue.Command != "agent cert issue web --out web" || issue.Destructive || issue.Conditional || issue.Alternative {
		t.Errorf("got %+v", issue)
	}
	if revoke.Command != "agent cert revoke web" || !revoke.Destructive || !revoke.Conditional || !revoke.Alternative {
		t.Errorf("got %+v", revoke)
	}
}
