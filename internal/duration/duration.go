// Package duration reads lengths of time as owners write them.
package duration

import (
	"fmt"
	"regexp"
	"time"
)

// Parse is time.ParseDuration, and also takes whole days first, as in 7d or 1d12h.
func Parse(text string) (time.Duration, error) {
	found := regexp.MustCompile(`^([0-9]{1,4})d([0-9].*)?$`).FindStringSubmatch(text)
	if found == nil {
		return time.ParseDuration(text)
	}
	days, _ := time.ParseDuration(found[1] + "h") // four digits always parse
	return time.ParseDuration(fmt.Sprint(24*days, found[2]))
}

// Flag is a command-line flag that Parse reads.
type Flag time.Duration

func (f *Flag) String() string {
	if *f == 0 {
		return "0" // help texts leave this default out
	}
	return time.Duration(*f).String()
}

// Type names the flag's value in help texts.
func (f *Flag) Type() string { return "duration" }

// Set reads the flag's value.
func (f *Flag) Set(text string) error {
	d, err := Parse(text)
	if err != nil {
		return fmt.Errorf("%w; give a time such as 90s, 10m, 2h or 1d", err)
	}
	*f = Flag(d)
	return nil
}
