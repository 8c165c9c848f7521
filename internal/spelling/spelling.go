// Package spelling parses booleans, numbers, sizes and durations in the ways that people usually type them, so that the
// profile and the flags need no special syntax. It refuses input that has two plausible meanings. It also suggests
// corrections for mistyped names.
//
// An error never contains the input, which may be a misplaced secret. It is worded as the rest of a sentence, so that
// the caller can put the input in front.
package spelling

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// ErrUnknown means that a text is no spelling of the kind of value at all.
var ErrUnknown = errors.New("is not in a recognized format")

var (
	errRange     = errors.New("is out of range")
	errSeparator = errors.New("is ambiguous: the separator could mark thousands or decimals. Write the number without it")
)

// fold returns text in lower case, with single plain spaces between its words.
func fold(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

func matches(pattern, text string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(text)
}

// Boolean reads true, yes, on, 1 and their opposites.
func Boolean(text string) (bool, error) {
	switch fold(text) {
	case "true", "yes", "y", "on", "1", "enable", "enabled":
		return true, nil
	case "false", "no", "n", "off", "0", "disable", "disabled":
		return false, nil
	}
	return false, ErrUnknown
}

// None reports whether text switches a setting off.
func None(text string) bool {
	on, err := Boolean(text)
	return err == nil && !on || matches(`none|never`, fold(text))
}

// amount matches what decimal may be able to read.
const amount = `[0-9.,]*[0-9](?:[ _'’.,][0-9]+)*`

// decimal reads a number with a decimal point or comma, or with separators between its thousands.
func decimal(text string) (*big.Rat, error) {
	switch {
	case matches(`[1-9][0-9]{0,2}[.,][0-9]{3}`, text):
		return nil, errSeparator
	case matches(`[1-9][0-9]{0,2}(?:(?:[ _'’,][0-9]{3})+|(?:\.[0-9]{3})+)`, text):
		text = regexp.MustCompile(`[^0-9]`).ReplaceAllString(text, "")
	case !matches(`(?:[0-9]*[.,])?[0-9]+`, text):
		return nil, ErrUnknown
	}
	n, ok := new(big.Rat).SetString(strings.Replace(text, ",", ".", 1))
	if !ok {
		return nil, ErrUnknown
	}
	return n, nil
}

// floor rounds n down.
func floor(n *big.Rat) (int64, error) {
	whole := new(big.Int).Quo(n.Num(), n.Denom())
	if !whole.IsInt64() {
		return 0, errRange
	}
	return whole.Int64(), nil
}

// Number reads a whole number that is not negative, such as +4, 4.0 or 10,000.
func Number(text string) (int64, error) {
	text = strings.TrimPrefix(fold(text), "+")
	if matches(`0[0-9]+`, text) && !matches(`0+[0-9]`, text) {
		return 0, errors.New("has a leading 0, which could be read as octal. Remove that 0")
	}
	if matches(`[1-9][0-9]{0,2},[0-9]{3}`, text) { // nobody gives a count three decimals
		text = strings.Replace(text, ",", "", 1)
	}
	n, err := decimal(text)
	if err != nil {
		return 0, err
	}
	if !n.IsInt() {
		return 0, ErrUnknown
	}
	return floor(n)
}

// measure splits a text such as "1.5 GiB" into its number and its unit in lower case.
func measure(text string) (n *big.Rat, unit string, err error) {
	m := regexp.MustCompile(`^(` + amount + `) ?([a-z]*)$`).FindStringSubmatch(fold(text))
	if m == nil {
		return nil, "", ErrUnknown
	}
	n, err = decimal(m[1])
	return n, m[2], err
}

func times(n *big.Rat, factor int64) *big.Rat { return new(big.Rat).Mul(n, big.NewRat(factor, 1)) }

// Size reads a number of bytes, such as 2 GiB, 512Mi or 1.5gib. From 1 MiB on it needs no unit, as in etcd's own flags.
func Size(text string) (int64, error) {
	n, unit, err := measure(text)
	switch {
	case err != nil:
		return 0, err
	case matches(`b|bytes?`, unit), unit == "" && n.Cmp(big.NewRat(1<<20, 1)) >= 0:
		return floor(n)
	case matches(`[kmgt]ib?`, unit):
		return floor(times(n, 1<<(10*(1+strings.IndexByte("kmgt", unit[0])))))
	case matches(`[kmgt](?:b|bytes?)?`, unit):
		// systemd and Kubernetes disagree on G, and so do etcd's manual and its log on GB.
		return 0, fmt.Errorf("is ambiguous: the unit could be based on 1000 or 1024. Write %siB",
			strings.ToUpper(unit[:1]))
	}
	return 0, ErrUnknown
}

// Terabytes reads a card's write endurance, such as 30 TBW or 1.2PB. Makers count in thousands.
func Terabytes(text string) (int64, error) {
	n, unit, err := measure(text)
	switch {
	case err != nil:
		return 0, err
	case matches(`p(?:bw?)?`, unit):
		n = times(n, 1000)
	case matches(`g(?:bw?)?`, unit):
		n.Quo(n, big.NewRat(1000, 1))
	case !matches(`t(?:bw?)?`, unit):
		return 0, ErrUnknown
	}
	if !n.IsInt() {
		return 0, errors.New("is not a whole number of TB. Round it down")
	}
	return floor(n)
}

const day = 24 * time.Hour

// Duration reads a length of time, such as 1d, 10 min, 1h 30m, 1.5 hours, daily or PT10M.
func Duration(text string) (time.Duration, error) {
	rest := fold(text)
	if d, ok := map[string]time.Duration{"hourly": time.Hour, "daily": day, "weekly": 7 * day}[rest]; ok {
		return d, nil
	}
	switch {
	case matches(amount+` ?M`, strings.TrimSpace(text)):
		return 0, errors.New("is ambiguous: M could mean minutes or months. Write m for minutes")
	case matches(`[0-9]+:[0-9]{2}`, rest):
		return 0, errors.New("is ambiguous: it could mean hours and minutes, or minutes and seconds. Use units, such " +
			"as 1h30m")
	case matches(amount+` ?(?:mo|months?|y|years?)|monthly|yearly`, rest):
		return 0, errors.New("is ambiguous: months and years vary in length. Use days, such as 30d")
	case matches(`p(?:[0-9]+[wd])*(?:t(?:[0-9.]+[hms])+)?`, rest): // ISO 8601
		rest = strings.Replace(rest[1:], "t", "", 1)
	}
	term := regexp.MustCompile(`^(` + amount + `) ?([a-z]+)\.?(?:,? and |,? )?`)
	total := new(big.Rat)
	for {
		m := term.FindStringSubmatch(rest)
		if m == nil || timeUnit(m[2]) == 0 {
			return 0, ErrUnknown
		}
		n, err := decimal(m[1])
		if err != nil {
			return 0, err
		}
		total.Add(total, times(n, int64(timeUnit(m[2]))))
		if rest = rest[len(m[0]):]; rest == "" {
			d, err := floor(total)
			return time.Duration(d), err
		}
	}
}

// timeUnit returns 0 for a word that is no unit.
func timeUnit(word string) time.Duration {
	switch word {
	case "ms", "msec", "msecs", "millis", "millisecond", "milliseconds":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "wk", "week", "weeks":
		return 7 * day
	}
	return 0
}
