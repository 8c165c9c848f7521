package diagnosis

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// Want is a condition on one run of doctor.
type Want func(fleet.Diagnosis) error

func matches(x outside.Finding, code string, facts []string) bool {
	return (x.Check == code || x.Cause == code) && containsAll(x.Text+"\n"+strings.Join(x.Help, "\n"), facts)
}

func some(what string, is func(outside.Finding) bool) Want {
	return func(d fleet.Diagnosis) error {
		if !slices.ContainsFunc(d.Findings, is) {
			return fmt.Errorf("want %s", what)
		}
		return nil
	}
}

// Finds wants a problem with this code and these facts.
func Finds(code string, facts ...string) Want {
	return some(fmt.Sprintf("%s with %q", code, facts), func(x outside.Finding) bool {
		return x.Grade != "ok" && matches(x, code, facts)
	})
}

// FindsBroken wants a problem with this code and the grade broken.
func FindsBroken(code string) Want {
	return some(code+" as broken", func(x outside.Finding) bool { return x.Grade == "broken" && matches(x, code, nil) })
}

// Blames is [Finds] for a problem that concerns this board and no other.
func Blames(b *boards.Board, code string, facts ...string) Want {
	return some(fmt.Sprintf("%s at %s with %q", code, b.Hostname, facts), func(x outside.Finding) bool {
		return x.Grade != "ok" && matches(x, code, facts) && slices.Equal(x.Boards, []string{b.Hostname})
	})
}

// Passes wants a check with this ID and these facts that has found nothing wrong.
func Passes(id string, facts ...string) Want {
	return some(fmt.Sprintf("%s to pass with %q", id, facts), func(x outside.Finding) bool {
		return x.Grade == "ok" && matches(x, id, facts)
	})
}

// Advises wants a step whose command has this prefix.
func Advises(prefix string) Want {
	return some("the command "+prefix, func(x outside.Finding) bool { return Command(x.Steps, prefix) != "" })
}

// FindsAt wants exactly one problem with this ID or cause, and that it concerns exactly these boards.
func FindsAt(code string, names ...string) Want {
	return func(d fleet.Diagnosis) error {
		if found := Problems(d, code); len(found) != 1 || !slices.Equal(found[0].Boards, names) {
			return fmt.Errorf("want one finding %s, at %q", code, names)
		}
		return nil
	}
}

// Count wants exactly n problems with this ID, cause or grade.
func Count(code string, n int) Want {
	return func(d fleet.Diagnosis) error {
		if got := len(Problems(d, code)); got != n {
			return fmt.Errorf("%d findings are %s, want %d", got, code, n)
		}
		return nil
	}
}

// Problems returns the findings with this ID, cause or grade, except those that are fine.
func Problems(d fleet.Diagnosis, code string) []outside.Finding {
	return slices.DeleteFunc(slices.Clone(d.Findings), func(x outside.Finding) bool {
		return x.Grade == "ok" || !slices.Contains([]string{x.Check, x.Cause, x.Grade}, code)
	})
}

func examine(ctx context.Context, on []*boards.Board, wants []Want) error {
	for _, b := range on {
		d, err := fleet.Doctor(ctx, b)
		if err != nil {
			return err
		}
		for _, want := range wants {
			if err := want(d); err != nil {
				return fmt.Errorf("doctor on %s: %w: %+v", b.Hostname, err, d)
			}
		}
	}
	return nil
}

// Await waits until doctor meets all conditions on each board.
func Await(f *fleet.Fleet, what string, on []*boards.Board, wants ...Want) {
	f.T.Helper()
	f.Eventually("doctor: "+what, Doctor(on, wants...))
}

// Must wants the next run of doctor to meet all conditions.
func Must(f *fleet.Fleet, on *boards.Board, wants ...Want) {
	f.T.Helper()
	if err := examine(f.T.Context(), []*boards.Board{on}, wants); err != nil {
		f.T.Error(err)
	}
}

// Doctor is met when one run of doctor on each board meets all conditions.
func Doctor(on []*boards.Board, wants ...Want) func(context.Context) error {
	return func(ctx context.Context) error { return examine(ctx, on, wants) }
}

// Prescribed waits for a finding with this code, and returns its command with this prefix.
func Prescribed(f *fleet.Fleet, on *boards.Board, code, prefix string) (command string) {
	f.T.Helper()
	f.Eventually("the doctor finds "+code, Doctor(f.Pick(on.Index), some(code+" with "+prefix, func(x outside.Finding) bool {
		command = Command(x.Steps, prefix)
		return command != "" && matches(x, code, nil)
	})))
	return command
}
