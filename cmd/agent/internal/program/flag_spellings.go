package program

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/internal/spelling"
)

// acceptSpellings lets the flags of a command, and of all commands below it, take values as a profile does.
func acceptSpellings(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if clean := cleanSpelling(f); clean != nil {
			f.Value = &spelledFlag{f.Value, clean}
			if f.DefValue == "0s" {
				f.DefValue = "0" // pflag leaves "0s" out of the help only for its own type
			}
		}
	}
	cmd.Flags().VisitAll(wrap)
	cmd.PersistentFlags().VisitAll(wrap)
	for _, command := range cmd.Commands() {
		acceptSpellings(command)
	}
}

// spelledFlag hands a flag the clean spelling of a value. A text that clean does not know passes unchanged.
type spelledFlag struct {
	pflag.Value
	clean func(string) (string, error)
}

func (f *spelledFlag) Set(text string) error {
	clean, err := f.clean(text)
	if errors.Is(err, spelling.ErrUnknown) {
		clean = text
	} else if err != nil {
		return fmt.Errorf("it %w", err)
	}
	return f.Value.Set(clean)
}

// cleanSpelling returns nil for a flag whose values have one spelling.
func cleanSpelling(f *pflag.Flag) func(string) (string, error) {
	switch kind := f.Value.Type(); {
	case kind == "bool":
		return func(text string) (string, error) {
			is, err := spelling.Boolean(text)
			return strconv.FormatBool(is), err
		}
	case kind == "int", kind == "int64":
		return func(text string) (string, error) {
			n, err := spelling.Number(text)
			return strconv.FormatInt(n, 10), err
		}
	case kind == "duration":
		return func(text string) (string, error) {
			if _, err := time.ParseDuration(text); err == nil {
				return text, nil
			}
			d, err := spelling.Duration(text)
			return d.String(), err
		}
	case kind == "word":
		return func(text string) (string, error) { return strings.ToLower(text), nil }
	case kind == "string" && f.Name == "address":
		return func(text string) (string, error) {
			if p, err := netip.ParsePrefix(text); err == nil && (p != p.Masked() || p.IsSingleIP()) {
				return p.Addr().String(), nil // as `ip address` shows it
			}
			return strings.Trim(text, "[] "), nil
		}
	}
	return nil
}
