package change

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/problem"
	"muster/internal/settings"
	"muster/profiles"
)

const assignmentHint = `write each setting as KEY=VALUE without spaces around the "=", as in etcd.history=2h, and ` +
	"put quotes around a value that contains spaces"

// readAssignments checks all that can be checked without the fleet. An argument may hold a secret, so errors name its
// position or its key.
func readAssignments(args []string) (settings.Values, error) {
	if len(args) == 0 {
		return nil, exit.Usage(assignmentHint, "no setting was given")
	}
	typed := settings.Values{}
	for i, arg := range args {
		key, value, found := strings.Cut(arg, "=")
		if key = strings.TrimSpace(key); !found || !regexp.MustCompile(`^[\w.-]{1,40}$`).MatchString(key) {
			return nil, exit.Usage(assignmentHint, "argument %d is not of the form KEY=VALUE", i+1)
		}
		if key == "secret" || key == "secret_file" {
			return nil, exit.Refuse(key+" cannot be changed by a rollout of the settings",
				problem.SecretNeedsRotate.Remedy())
		}
		if scope, why := settings.ScopeOf(key); key == "cluster" {
			return nil, exit.Refuse(why, problem.NoBoardChanged.Remedy())
		} else if scope != settings.Rolling {
			return nil, exit.Refuse(key+" cannot be rolled out: "+why, problem.KeyNeedsJoin.Remedy())
		}
		if _, err := profiles.Assign(nil, settings.Values{key: ""}); err != nil {
			return nil, badSettings(err, "")
		}
		if _, twice := typed[key]; twice {
			return nil, exit.Usage("give each key once, and separate the items of a list with commas",
				"%s is given twice", key)
		}
		if key == settings.PingKey && settings.IsMaskedURL(strings.Trim(value, ` "'`)) {
			return nil, errMaskedPing()
		}
		typed[key] = value
	}
	if _, err := profiles.Assign(nil, typed); err != nil {
		return nil, badSettings(err, "")
	}
	return typed, nil
}

// badSettings words the error of profiles.Assign. board is the one whose other settings were included, if any.
func badSettings(err error, board string) error {
	problems, ok := errors.AsType[profiles.Problems](err)
	if !ok {
		return err
	}
	var lines []string
	for _, p := range problems {
		text := p.Key + ": " + p.What
		if p.Accepted != "" {
			text += "; accepted: " + p.Accepted
		}
		lines = append(lines, text)
	}
	hint := problem.Hint(`nothing was changed. Run "agent profile show" to see all keys and their current values`)
	if board != "" {
		f := exit.Usage("nothing was changed. If keys depend on each other, set them in the same command",
			"the new values conflict with the other settings of %s", board)
		f.Lines = lines
		return f
	}
	if len(lines) == 1 {
		return exit.Usage(hint, "%s", lines[0])
	}
	f := exit.Usage(hint, "the settings are not valid: %s", output.Count(len(lines), "problem"))
	f.Lines = lines
	return f
}

// setPlan is what "profile set" does to a fleet.
type setPlan struct {
	named    settings.Values // the typed values, as the fleet spells them
	revision settings.Values
	needed   bool   // false if the fleet needs no new revision
	text     string // for the owner to confirm
}

// planSet adds the typed values to the fleet's current revision. That may lack keys, or not exist. Filling it up with
// one board's values would give them to all boards, such as the backup.to of the only board with a USB stick.
func planSet(typed settings.Values, fleet fleetwide.Fleet) (setPlan, error) {
	var plan setPlan
	var first *profiles.Profile
	for _, b := range fleet.Boards {
		p, err := profiles.Assign(b.Values, typed)
		if err != nil {
			return plan, badSettings(err, b.Name)
		}
		if first == nil {
			first = p
		}
	}
	if first == nil {
		return plan, exit.Fail("no board has reported its settings", problem.RunAgain.Remedy())
	}
	plan.named = valuesOf(typed.Keys(), first.Settings())
	current := settings.Values(fleet.Editions.Desired.Values)
	plan.revision = settings.Values{}
	maps.Copy(plan.revision, current)
	maps.Copy(plan.revision, plan.named)

	lines := map[string]int{}
	for key := range typed {
		lines[key] = 0
	}
	if err := fleetwide.AdmitSettings(first, "", lines, fleet); err != nil {
		return plan, err
	}
	differences := plan.named.Differences(fleet.Boards)
	// A revision that changes no online board still reaches those that are off, and ends the report of a failure.
	forLater := len(fleet.Gone) > 0 && !maps.Equal(plan.revision, current) || len(plan.named.Differing(current)) > 0
	if plan.needed = len(differences) > 0 || forLater || fleet.Failed; !plan.needed {
		return plan, nil
	}
	if err := refuseUnnamed(plan, fleet.Boards); err != nil {
		return plan, err
	}
	plan.text = changesText(differences, fleet)
	for _, caution := range first.Cautions(fleet.Boards, fleet.Voters) {
		if plan.named[caution.Key] != "" {
			plan.text += caution.String() + ".\n"
		}
	}
	plan.text += sideEffects(fleet.Reports)
	return plan, nil
}

// sideEffects names the boards whose restart changes more than the revision does. Their files are not known here.
func sideEffects(boards []control.Report) (text string) {
	for _, b := range boards {
		for _, w := range b.Warnings {
			switch {
			case w.ID == problem.ProfileEdited.ID:
				text += "The profile file on " + b.Name + " was edited, and a restart there applies those edits too.\n"
			case w.Remedy.Cause == problem.NoWayBack.Remedy().Cause:
				text += b.Name + " still has the settings of a failed revision, and will lose those that you did not name.\n"
			}
		}
	}
	return text
}

// refuseUnnamed protects the local edits of a board's file, which a new revision overrides in every key that it has.
func refuseUnnamed(plan setPlan, boards []settings.Board) error {
	unnamed := slices.DeleteFunc(plan.revision.Differences(boards), func(d settings.Difference) bool {
		return plan.named[d.Key] != ""
	})
	if len(unnamed) == 0 {
		return nil
	}
	remedy := problem.NameOtherKeys.Remedy()
	if slices.ContainsFunc(unnamed, isMasked) {
		remedy = remedy.Then(problem.Hint(`URLs are masked here. "agent profile show --full --out FILE" saves the ` +
			"whole ones that the answering board uses"))
	}
	f := exit.Refuse("nothing was changed, because the rollout would also change "+output.Count(len(unnamed), "key")+
		" that you did not name", remedy)
	for _, d := range unnamed {
		f.Lines = append(f.Lines, fmt.Sprintf("%s is %s, and would return to the fleet's value, %s", d.Key,
			d.Before(len(boards)), d.After()))
	}
	return f
}

// isMasked reports whether a part of the old or the new value is hidden.
func isMasked(d settings.Difference) bool {
	return slices.ContainsFunc(append(slices.Collect(maps.Keys(d.From)), d.To), func(value string) bool {
		return settings.Shown(d.Key, value) != value
	})
}

// valuesOf returns those of the keys that all has, with their values.
func valuesOf(keys []string, all settings.Values) settings.Values {
	some := maps.Clone(all)
	maps.DeleteFunc(some, func(key, _ string) bool { return !slices.Contains(keys, key) })
	return some
}
