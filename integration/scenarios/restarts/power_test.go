package restarts

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

func TestPower_ADipOutlastsTheReboot(t *testing.T) {
	boards.Require(t, map[string]string{"busybox": "busybox"})
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Must(b, "sh", "-c", fleet.FakeSensors)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Eventually("a sound supply", fleet.PageShows(b, "metrics", new(string), "\nmuster_undervoltage 0",
		"\nmuster_temperature_celsius 61.5"))
	f.Must(b, "sh", "-c", fleet.VoltageDip)
	f.Await("it warns", f.Boards(), outside.Reports("power"))
	f.Eventually("a weak supply", fleet.PageShows(b, "metrics", new(string), "\nmuster_undervoltage 1"))
	b.PowerCut()
	b.PowerOn()
	f.Must(b, "sh", "-c", fleet.FakeSensors)
	f.Start(b)
	f.Eventually("it remembers", fleet.PageShows(b, "metrics", new(string), "\nmuster_undervoltage 0",
		`muster_warning{warning="power"} 1`))
	for verb, want := range map[string]string{"doctor": "under-voltage", "status": "62 °C"} {
		out, _, _ := b.Run(t.Context(), verb)
		if t.Log(out); !strings.Contains(out, want) {
			t.Errorf("%s lacks %q", verb, want)
		}
	}
}
