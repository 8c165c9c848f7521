package doctor

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

// endsSoon is how long before its end an application's certificate is told of: nobody renews it but its owner.
const endsSoon = 14 * 24 * time.Hour

// certificates are those of the boards, and those that applications on other machines have.
func certificates(r control.Reports) []Finding {
	now, first, of := present(r), time.Time{}, ""
	ends := func(at *time.Time, whose string) {
		if at != nil && (first.IsZero() || at.Before(first)) {
			first, of = *at, whose
		}
	}
	var all []Finding
	known := len(r.Certificates) > 0
	for _, b := range r.Boards {
		if b.Certificate != nil {
			known = true
			ends(b.Certificate.Until, b.Name)
			all = append(all, ofBoard(b, now)...)
		}
	}
	for _, c := range r.Certificates {
		if c.Former {
			all = append(all, ofFormerSecret(c, r.Certificates, now)...)
		} else if !replaced(c, r.Certificates) {
			ends(c.Until, c.Name)
			all = append(all, ofApplication(c, now)...)
		}
	}
	switch {
	case !known || len(all) > 0:
		return slices.CompactFunc(all, func(a, b Finding) bool { return a.Fault == b.Fault })
	case first.IsZero():
		return []Finding{FindingAt(nil, problem.Certificates.Fine("no certificate has an expiry date"))}
	}
	return []Finding{FindingAt(nil, problem.Certificates.Fine(
		fmt.Sprintf("the next certificate to expire belongs to %s and expires on %s", of, first.Format(time.DateOnly))))}
}

// present is the time by the clock in the middle: the board that asks may be the one that is wrong.
func present(r control.Reports) time.Time {
	if len(r.Boards) == 0 {
		return time.Time{}
	}
	return r.Boards[0].Clock.Add(time.Duration(medianOffset(r) * float64(time.Second)))
}

// ofBoard is what is wrong with a board's own certificates. Its agent renews them.
func ofBoard(b control.Report, now time.Time) []Finding {
	found := func(fault string, remedy problem.Remedy) []Finding {
		return []Finding{FindingAt([]string{b.Name}, problem.Certificates.Found(fault).Because(remedy))}
	}
	switch c := b.Certificate; {
	case c.Trouble != "":
		return found(b.Name+" cannot renew its certificates: "+c.Trouble, problem.RenewalFails.Remedy())
	case c.Until != nil && !c.Until.After(now):
		return found(fmt.Sprintf("the certificate of %s expired on %s, so the other boards reject it", b.Name,
			c.Until.Format(time.DateOnly)), problem.BoardCertificateExpired.Remedy(b.Name))
	case outsideCertificate(b):
		return found(fmt.Sprintf("the clock on %s is wrong: it shows %s, which is outside the validity period of its "+
			"certificate", b.Name,
			b.Clock.Format(time.DateOnly)), problem.CertificateClock.Remedy(b.Name))
	}
	return nil
}

// outsideCertificate reports whether a board's clock shows a time at which its own certificate is not valid.
func outsideCertificate(b control.Report) bool {
	c := b.Certificate
	return c != nil && (c.From.After(b.Clock) || c.Until != nil && !c.Until.After(b.Clock))
}

// ofApplication tells of a certificate that ends soon, or has ended.
func ofApplication(c control.Certificate, now time.Time) []Finding {
	if c.Until == nil || c.Until.Sub(now) > endsSoon {
		return nil
	}
	verb := "expires"
	if !c.Until.After(now) {
		verb = "expired"
	}
	fault := fmt.Sprintf("the certificate of the application %q %s on %s, and is not renewed automatically", c.Name, verb,
		c.Until.Format(time.DateOnly))
	return []Finding{FindingAt(nil, problem.Certificates.Found(fault).Because(issueAgain(c)))}
}

// ofFormerSecret tells of a certificate that the end of a rotation would shut out, until it is issued again.
func ofFormerSecret(c control.Certificate, all []control.Certificate, now time.Time) []Finding {
	if !c.Works(now) || slices.ContainsFunc(all, func(o control.Certificate) bool { return o.Succeeds(c, now) }) {
		return nil
	}
	fault := "the certificate of the application " + strconv.Quote(c.Name) + " was issued under the old secret, so it will stop " +
		"working after `agent rotate --finish`"
	return []Finding{FindingAt(nil, problem.Certificates.Found(fault).
		Because(issueAgain(c).Then(problem.RevokeUnused.Remedy(c.Name))))}
}

// issueAgain returns the command that issues a certificate like c.
func issueAgain(c control.Certificate) problem.Remedy {
	flags := ""
	if c.Until != nil {
		flags = fmt.Sprintf(" --days %.0f", max(1, math.Round(c.Until.Sub(c.Issued).Hours()/24)))
	}
	if c.Gateway {
		flags += " --gateway"
	}
	return problem.IssueAgain.Remedy(c.Name, c.Name, flags)
}

// replaced reports whether the application got another certificate later, which lasts longer.
func replaced(c control.Certificate, all []control.Certificate) bool {
	return slices.ContainsFunc(all, func(o control.Certificate) bool {
		return o.Name == c.Name && !o.Former && o.Issued.After(c.Issued) && c.Until != nil &&
			(o.Until == nil || o.Until.After(*c.Until))
	})
}
