package spelling

import (
	"errors"
	"fmt"
	"time"
)

// flagDuration is time.ParseDuration, and also takes the spellings of a profile, such as 7d or "10 min".
func flagDuration(text string) (time.Duration, error) {
	d, strict := time.ParseDuration(text)
	if strict == nil {
		return d, nil
	}
	d, err := Duration(text)
	if errors.Is(err, ErrUnknown) {
		return 0, strict
	} else if err != nil {
		return 0, fmt.Errorf("%q %w", text, err)
	}
	return d, nil
}

// DurationFlag is a command-line flag that accepts the same durations as the profile.
type DurationFlag time.Duration

func (f *DurationFlag) String() string {
	if *f == 0 {
		return "0" // help texts leave this default out
	}
	return time.Duration(*f).String()
}

// Type names the flag's value in help texts.
func (f *DurationFlag) Type() string { return "duration" }

// Set reads the flag's value.
func (f *DurationFlag) Set(text string) error {
	d, err := flagDuration(text)
	if err != nil {
		return fmt.Errorf("%w. Use a duration such as 90s, 10m, 2h or 1d", err)
	}
	*f = DurationFlag(d)
	return nil
}
