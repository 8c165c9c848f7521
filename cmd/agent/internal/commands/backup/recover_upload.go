package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/plain"
)

// prepareUpload sends the board what this computer remembers of the fleet. It returns the lines that describe what a
// recovery from the uploaded snapshot does besides restoring etcd's data.
func (g *Group) prepareUpload(ctx context.Context, snapshot string) (string, error) {
	history, err := json.Marshal(g.Laptop.Fleet.History())
	if err != nil {
		return "", err
	}
	effects, err := g.Client().Call(ctx, control.PrepareUpload, control.Upload{Snapshot: snapshot, History: history})
	if err != nil {
		return "", err
	}
	if len(effects.Settings) > 0 {
		g.Laptop.Fleet.ExpectRestarts()
	}
	return uploadEffectsText(output.Escaped(effects)), nil
}

func uploadEffectsText(effects control.UploadEffects) string {
	var text strings.Builder
	if len(effects.Settings) > 0 {
		text.WriteString("These settings of the fleet come back with the snapshot:\n")
		table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "  KEY\tNOW\tRESTORED")
		for _, change := range effects.Settings {
			fmt.Fprintf(table, "  %s\t%s\t%s\n", change.Key, change.Now, change.Restored)
		}
		table.Flush()
	}
	for _, note := range effects.Notes {
		text.WriteString(note + ".\n")
	}
	if names := effects.RevokedLater; len(names) > 0 {
		const mostNamed = 10
		text.WriteString("Certificates that were revoked after the snapshot stay revoked: " + plain.List(names, mostNamed) +
			".\n")
	}
	return text.String()
}
