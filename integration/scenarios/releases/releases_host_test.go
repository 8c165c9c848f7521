package releases

import (
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
)

// storedHost is what the first board remembers of its machine.
type storedHost struct {
	Name   string // as chosen with `agent hostname`
	Dipped bool   // an under-voltage
}

// readHost also reads a key through `agent proxy`, which opens an exported certificate and its own state.
func readHost(f *fleet.Fleet) *storedHost {
	f.T.Helper()
	first := f.Board(1)
	first.Start("proxy", appsDir+"valid", "--port", "12379", "--state-dir", appsDir+"proxy")
	terminal.At(f, first).Says(`eval "$(agent proxy `+appsDir+`valid --port 12379 --env sh)" && ls `+appsDir+`proxy/*.json &&
		etcdctl get app/b`, 0, "value of app/b")
	type power struct {
		Dipped bool `json:"undervoltage_recent"`
	}
	return &storedHost{
		Name: f.Must(first, "sh", "-ec",
			"echo raspberrypi >/etc/hostname; agent hostname --from-profile; cat /etc/hostname"),
		Dipped: agentJSON[struct{ Board struct{ Power power } }](f, "status", "-o", "json").Board.Power.Dipped,
	}
}
