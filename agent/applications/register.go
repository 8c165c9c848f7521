package applications

import (
	"cmp"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode"

	"muster/agent/control"
	"muster/profiles"
)

// mostCertificates limits the requests for new certificates under one secret, because every board keeps the register, and
// boards exchange it every half minute. Renewals and merges may exceed it: an entry that is missing cannot be revoked.
const mostCertificates = 512

// Register lists the certificates that a fleet has issued to applications, sorted by serial number. Boards merge their
// registers: what was issued or revoked anywhere stays so, whatever is heard again or late.
type Register []Entry

// Entry is one certificate. Its JSON keys are short because boards send the whole register to each other.
type Entry struct {
	Serial  string `json:"s"`           // hex
	Name    string `json:"n"`           // of the application
	Board   string `json:"b"`           // name of the board that issued it
	Issued  int64  `json:"t"`           // Unix time by that board's clock
	Until   int64  `json:"u,omitempty"` // Unix time; 0: no end
	Kept    bool   `json:"k,omitempty"` // that board keeps and renews it
	Revoked bool   `json:"r,omitempty"`
	// Authority names the one that issued it, and so the fleet's secret of that time; certs.json may lack it.
	Authority string `json:"a,omitempty"`
	// Password is for the JSON gateway; "" none. Every board gives the application the same: etcd knows one for each
	// user.
	Password string `json:"p,omitempty"`
}

// number is the serial number; nil if it is not an application's. Else a register could shut out a board.
func (e Entry) number() *big.Int {
	n, ok := new(big.Int).SetString(e.Serial, 16)
	if !ok || !profiles.ForApplication(n) || n.Text(16) != e.Serial {
		return nil
	}
	return n
}

// sound reports whether the entry can be one of ours: it may come from another board.
func (e Entry) sound() bool {
	odd := func(r rune) bool { return !unicode.IsPrint(r) }
	return e.number() != nil && control.CheckApplication(e.Name) == nil && len(e.Board) <= 64 &&
		!strings.ContainsFunc(e.Board, odd) && isSafePassword(e.Password) && len(e.Authority) <= authorityDigits
}

// isSafePassword reports whether a password is empty or has only the characters of rand.Text. That matters because the
// password may come from another board, and shells read it.
func isSafePassword(password string) bool {
	return len(password) <= 64 && !strings.ContainsFunc(password,
		func(r rune) bool { return (r < 'A' || r > 'Z') && (r < '2' || r > '7') })
}

// Merge adds what another register has. What both have is revoked if either says so.
func (r Register) Merge(other Register) Register {
	merged := slices.Clone(r)
	for _, e := range other {
		i, there := merged.find(e.Serial)
		switch {
		case there:
			merged[i].Revoked = merged[i].Revoked || e.Revoked
			if merged[i].Authority == "" && e.sound() {
				merged[i].Authority = e.Authority
			}
		case e.sound():
			merged = slices.Insert(merged, i, e)
		}
	}
	return merged
}

// endedFor is how long a certificate has ended before it leaves the register.
const endedFor = 24 * time.Hour

// Unexpired returns the register without its expired entries. A board whose clock is ahead may drop a revocation too
// early, but by that clock it also rejects the certificate as expired. One entry stays for each password, because a
// password outlasts its certificates until it is revoked, and must never be issued again.
func (r Register) Unexpired(now time.Time) Register {
	kept := map[Entry]bool{}
	return slices.DeleteFunc(slices.Clone(r), func(e Entry) bool {
		if p := (Entry{Password: e.Password, Revoked: e.Revoked}); p.Password != "" && !kept[p] {
			kept[p] = true
			return false
		}
		return e.ended(now)
	})
}

func (e Entry) ended(now time.Time) bool {
	return e.Until != 0 && now.Sub(time.Unix(e.Until, 0)) > endedFor
}

// Pruned returns the register without the entries that are no longer needed. Those of other authorities than the
// accepted ones no longer work, so the newest of them are kept only as far as there is room. The authority of an entry
// may also be one that this board has yet to accept, and the board then hears of it again.
func (r Register) Pruned(now time.Time, accepted ...*profiles.Authority) Register {
	r = r.Unexpired(now)
	excess, names := len(r)-mostCertificates, trusted(accepted...)
	if excess <= 0 {
		return r
	}
	retired := slices.DeleteFunc(slices.Clone(r), func(e Entry) bool { return !e.retired(names) })
	slices.SortStableFunc(retired, func(a, b Entry) int { return cmp.Compare(a.Issued, b.Issued) })
	forgotten := map[string]bool{}
	for _, e := range retired[:min(excess, len(retired))] {
		forgotten[e.Serial] = true
	}
	return slices.DeleteFunc(r, func(e Entry) bool { return forgotten[e.Serial] })
}

// retired reports whether the entry is known to come from none of the accepted authorities.
func (e Entry) retired(accepted []string) bool {
	return e.Authority != "" && len(accepted) > 0 && !slices.Contains(accepted, e.Authority)
}

// requested counts the certificates of an authority. The renewals of one that a board keeps count as one.
func (r Register) requested(authority string) int {
	requests := map[Entry]bool{}
	for _, e := range r {
		switch {
		case e.retired([]string{authority}):
		case e.Kept && !e.Revoked:
			requests[Entry{Name: e.Name, Board: e.Board}] = true
		default:
			requests[e] = true
		}
	}
	return len(requests)
}

func (r Register) hasPassword(password string) bool {
	return slices.ContainsFunc(r, func(e Entry) bool { return e.Password == password })
}

// password is the one by which an application logs in at the JSON gateway; "" if it has none, or all was revoked.
func (r Register) password(name string) string {
	for _, e := range r {
		if e.Name == name && !e.Revoked && e.Password != "" {
			return e.Password
		}
	}
	return ""
}

func (r Register) find(serial string) (at int, there bool) {
	return slices.BinarySearchFunc(r, serial, func(e Entry, s string) int { return cmp.Compare(e.Serial, s) })
}

// revoke revokes all certificates of an application, and returns how many it ever had.
func (r Register) revoke(name string) (revoked Register, had int) {
	revoked = slices.Clone(r)
	for i := range revoked {
		if revoked[i].Name == name {
			revoked[i].Revoked = true
			had++
		}
	}
	return revoked, had
}

// revoked are the serial numbers that must not be accepted.
func (r Register) revoked() []*big.Int {
	var numbers []*big.Int
	for _, e := range r {
		if e.Revoked {
			numbers = append(numbers, e.number())
		}
	}
	return numbers
}

// Refused is how many certificates this board knows to be revoked, without those that have long expired.
func (r Register) Refused() (n int) {
	for _, e := range r {
		if e.Revoked && !e.ended(time.Now()) {
			n++
		}
	}
	return n
}

// refuses reports whether a certificate on the disk is known to be revoked.
func (r Register) refuses(cert, key string) bool {
	serial, err := serialOf(cert, key)
	if err != nil {
		return false
	}
	i, there := r.find(serial)
	return there && r[i].Revoked
}
