package integration

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// sensors gives a board the files of a Raspberry Pi's sensors, in its own mount namespace.
const sensors = `mkdir -p /tmp/class && cd /tmp/class && mkdir -p hwmon/hwmon1 thermal/thermal_zone0 &&
	cp -a /sys/class/net . && echo rpi_volt >hwmon/hwmon1/name && echo 0 >hwmon/hwmon1/in0_lcrit_alarm &&
	echo 61500 >thermal/thermal_zone0/temp && mount --bind /tmp/class /sys/class`

const dip = "echo 1 >/sys/class/hwmon/hwmon1/in0_lcrit_alarm"

func TestPower_ADipOutlastsTheReboot(t *testing.T) {
	boards.Require(t, map[string]string{"busybox": "busybox"})
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Must(b, "sh", "-c", sensors)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Eventually("a sound supply", pageShows(b, "metrics", new(string), "\nmuster_undervoltage 0",
		"\nmuster_temperature_celsius 61.5"))
	f.Must(b, "sh", "-c", dip)
	f.Await("it warns", f.Boards(), outside.Says("under-voltage"))
	f.Eventually("a weak supply", pageShows(b, "metrics", new(string), "\nmuster_undervoltage 1"))
	b.PowerCut()
	b.PowerOn()
	f.Must(b, "sh", "-c", sensors)
	f.Start(b)
	f.Eventually("it remembers", pageShows(b, "metrics", new(string), "\nmuster_undervoltage 0",
		`muster_warning{warning="power"} 1`))
	for verb, want := range map[string]string{"doctor": "under-voltage", "status": "62 °C"} {
		out, _, _ := b.Run(t.Context(), verb)
		if t.Log(out); !strings.Contains(out, want) {
			t.Errorf("%s lacks %q", verb, want)
		}
	}
}
