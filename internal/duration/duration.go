// Package duration parses durations on the command line, so that flags accept the same spellings as the profile, such
// as 7d or "10 min".
package duration

import (
	"errors"
	"fmt"
	"time"

	"muster/internal/spelling"
)

// Parse is time.ParseDuration, and also takes the spellings of a profile, such as 7d or "10 min".
func Parse(text string) (time.Duration, error) {
	d, strict := time.ParseDuration(text)
	if strict == nil {
		return d, nil
	}
	d, err := spelling.Duration(text)
	if errors.Is(err, spelling.ErrUnknown) {
		return 0, strict
	} else if err != nil {
		return 0, fmt.Errorf("%q %w", text, err)
	}
	return d, nil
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
		return fmt.Errorf("%w. Use a duration such as 90s, 10m, 2h or 1d", err)
	}
	*f = Flag(d)
	return nil
}
