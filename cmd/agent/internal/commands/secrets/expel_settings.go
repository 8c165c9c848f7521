package secrets

import (
	"context"
	"fmt"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/settings"
	"muster/internal/wording"
)

// survivingSettings describes the fleet's settings, which outlive an expulsion although the thief may have applied
// them. It returns "" if there are none. Nothing here may stop an expulsion, so errors become part of the text.
func (g *Group) survivingSettings(ctx context.Context, s control.Status) string {
	if s.Rollout == nil {
		return "" // this agent has no editions
	}
	e, err := g.Client().Ask(ctx, control.GetEditions)
	if err != nil {
		return fmt.Sprintf("Cannot read the fleet's settings (%v). Check them with %s.\n", err,
			g.Reader().Quoted("agent profile show"))
	}
	if len(e.Desired.Values) == 0 {
		return ""
	}
	// The file is the yardstick, because only root can write it. The edition before may be the thief's too.
	var own settings.Values
	if file, err := profilefile.BoardFile(ctx, g.App); err == nil {
		own = file.Settings()
	}
	return settingsText(e.Desired, own, g.Reader())
}

// settingsText lists the values of an edition that differ from the profile file's; all of them if file is nil.
func settingsText(e control.Edition, file settings.Values, r wording.Reader) string {
	var lines strings.Builder
	values := settings.Values(e.Values)
	for _, key := range values.Keys() {
		value := output.OneLine(settings.Shown(key, values[key]))
		if own, known := file[key]; !known {
			fmt.Fprintf(&lines, "  %s: %s\n", output.OneLine(key), value)
		} else if own != values[key] {
			fmt.Fprintf(&lines, "  %s: %s (%s's profile file has %s)\n", key, value, r.Board(), settings.Shown(key, own))
		}
	}
	if lines.Len() == 0 {
		return fmt.Sprintf("Settings revision %d stays in effect. It matches %s's profile file.\n", e.Number, r.Board())
	}
	return fmt.Sprintf("Settings revision %d stays in effect. Check it, because anyone with the old secret could "+
		"have applied it:\n%sIf you did not apply it, run %s afterwards to review and restore the previous "+
		"settings.\nIf those are not yours either, run %s.\n", e.Number, &lines, r.Quoted("agent profile back"),
		r.Quoted("agent profile apply FILE"))
}
