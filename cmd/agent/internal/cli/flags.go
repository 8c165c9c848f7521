package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/exit"
)

// OptionalFlag is a flag for which empty differs from missing: an unset shell variable must not select the local board.
type OptionalFlag struct {
	Text  string
	Given bool
}

func (o *OptionalFlag) String() string { return o.Text }
func (o *OptionalFlag) Type() string   { return "string" }

func (o *OptionalFlag) Set(text string) error {
	if o.Text, o.Given = text, true; text == "" {
		return errors.New("is empty")
	}
	return nil
}

// Choice is a flag that takes one of a few words.
type Choice struct {
	value    *string
	accepted []string
}

func (c *Choice) String() string { return *c.value }

func (c *Choice) Type() string { return "word" }

func (c *Choice) Set(s string) error {
	if !slices.Contains(c.accepted, s) {
		return fmt.Errorf("accepted: %s", strings.Join(c.accepted, ", "))
	}
	*c.value = s
	return nil
}

func OneOf(value *string, accepted ...string) *Choice { return &Choice{value, accepted} }

// AddOutputFlag adds -o, the form of the output.
func AddOutputFlag(cmd *cobra.Command, format *string) {
	*format = "table"
	cmd.Flags().VarP(OneOf(format, "table", "json"), "output", "o", "table or json")
}

func BadTimeout(d time.Duration) error {
	return exit.Usage("give a duration such as 90s or 5m", "--timeout %v: must be greater than 0", d)
}

// VariableOf names the environment variable of a flag.
func VariableOf(f *pflag.Flag) string {
	return "MUSTER_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
}

func (a *App) FromEnvironment(f *pflag.Flag) error {
	name := VariableOf(f)
	value, _ := a.Getenv(name)
	if value == "" || f.Changed {
		return nil
	}
	if err := f.Value.Set(value); err != nil {
		return exit.Usage("correct or unset the variable, or "+HelpHint(""), "environment variable %s=%q: %w", name,
			value, err)
	}
	return nil
}

// BareValue returns the value in --flag=value, and any other argument as it is.
func BareValue(arg string) string {
	if _, value, ok := strings.Cut(arg, "="); ok && strings.HasPrefix(arg, "-") {
		return value
	}
	return arg
}
