package doctor

import (
	"fmt"
	"math"
	"slices"
	"time"

	"muster/agent/control"
)

// endsSoon is how long before its end an application's certificate is told of: nobody renews it but its owner.
const endsSoon = 14 * 24 * time.Hour

// certificates are those of the boards, and those that applications on other machines have. What a board of an older
// version does not tell is not known, and no fault.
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
		if !replaced(c, r.Certificates) {
			ends(c.Until, c.Name)
			all = append(all, ofApplication(c, now)...)
		}
	}
	switch {
	case !known || len(all) > 0:
		return all
	case first.IsZero():
		return []Finding{{Check: "certificates", Grade: Fine, Text: "no certificate has an expiry date"}}
	}
	return []Finding{{Check: "certificates", Grade: Fine, Text: fmt.Sprintf("the next certificate to expire is that of "+
		"%s, on %s", of, first.Format(time.DateOnly))}}
}

// present is the time by the clock in the middle: the board that asks may be the one that is wrong.
func present(r control.Reports) time.Time {
	if len(r.Boards) == 0 {
		return time.Time{}
	}
	return r.Boards[0].Clock.Add(time.Duration(middle(r) * float64(time.Second)))
}

// ofBoard is what is wrong with a board's own certificates. Its agent renews them.
func ofBoard(b control.Report, now time.Time) []Finding {
	c, f := b.Certificate, Finding{Check: "certificates", Grade: Broken, Boards: []string{b.Name}}
	switch {
	case c.Trouble != "":
		f.Text = b.Name + " cannot renew its certificates: " + c.Trouble
		f.Help = []string{"check that its disk is writable and has free space; the agent there retries automatically"}
	case c.Until != nil && !c.Until.After(now):
		f.Text = fmt.Sprintf("the certificate of %s expired on %s: other boards refuse it", b.Name,
			c.Until.Format(time.DateOnly))
		f.Help = []string{"on " + b.Name + ":  agent service restart --now"}
	case outsideCertificate(b):
		f.Text = fmt.Sprintf("the clock of %s is wrong: it shows %s, when its certificate is not valid", b.Name,
			b.Clock.Format(time.DateOnly))
		f.Help = []string{on(f.Boards, setClock)}
	default:
		return nil
	}
	return []Finding{f}
}

// outsideCertificate reports whether a board's clock shows a time at which its own certificate is not valid.
func outsideCertificate(b control.Report) bool {
	c := b.Certificate
	return c != nil && (c.From.After(b.Clock) || c.Until != nil && !c.Until.After(b.Clock))
}

// ofApplication tells of a certificate that ends soon, or has ended, with the order for the next one. That needs no
// roles: without them the application keeps those that it has.
func ofApplication(c control.Certificate, now time.Time) []Finding {
	if c.Until == nil || c.Until.Sub(now) > endsSoon {
		return nil
	}
	verb := "expires"
	if !c.Until.After(now) {
		verb = "expired"
	}
	days := max(1, math.Round(c.Until.Sub(c.Issued).Hours()/24))
	order := fmt.Sprintf("agent cert issue %s --out %s-new --days %.0f", c.Name, c.Name, days)
	if c.Gateway {
		order += " --gateway"
	}
	return []Finding{finding("certificates", Weak, nil, fmt.Sprintf("the certificate of the application %s %s on %s, "+
		"and no board renews it", c.Name, verb, c.Until.Format(time.DateOnly)),
		order, "then copy the new files to where "+c.Name+" runs")}
}

// replaced reports whether the application got another certificate later, which lasts longer.
func replaced(c control.Certificate, all []control.Certificate) bool {
	return slices.ContainsFunc(all, func(o control.Certificate) bool {
		return o.Name == c.Name && o.Issued.After(c.Issued) && c.Until != nil &&
			(o.Until == nil || o.Until.After(*c.Until))
	})
}
