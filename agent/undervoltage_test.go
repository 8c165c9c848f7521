package agent

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
)

func TestUnderVoltageIsRememberedForADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := t.TempDir()
		dir, err := statedir.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		set := func(file, text string) {
			file = filepath.Join(root, "sys/class/hwmon", file)
			if os.MkdirAll(filepath.Dir(file), 0o700) != nil || os.WriteFile(file, []byte(text+"\n"), 0o600) != nil {
				t.Fatal("cannot write", file)
			}
		}
		// boot runs a new agent's watch for a while.
		boot := func(span time.Duration, want string, warns bool) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), span)
			defer cancel()
			var w powerWatch
			w.run(ctx, root, dir, zerolog.Nop())
			if got := w.latest.Load().Words(); got != want || (w.warning().Text() != "") != warns {
				t.Fatalf("%q and the warning %q, want %q", got, w.warning().Text(), want)
			}
			if want == "" && ctx.Err() != nil {
				t.Error("it keeps running without a sensor")
			}
		}
		const alarm, dipped = "hwmon1/in0_lcrit_alarm", "under-voltage within the last day"
		set("hwmon0/name", "cpu_thermal")
		boot(time.Hour, "", false)
		time.AfterFunc(5*time.Second, func() { set("hwmon1/name", "rpi_volt") })
		boot(time.Minute, "voltage unknown", false)
		set(alarm, "0")
		boot(time.Minute, "voltage ok", false)
		if _, err := os.Stat(dir.Path("power.json")); err == nil {
			t.Error("a sound supply causes a write")
		}
		time.AfterFunc(6500*time.Millisecond, func() { set(alarm, "1") })
		time.AfterFunc(8500*time.Millisecond, func() { set(alarm, "0") })
		boot(time.Minute, dipped, true)
		first, _ := os.Stat(dir.Path("power.json"))
		set(alarm, "1")
		boot(time.Minute, "under-voltage now", true)
		if last, err := os.Stat(dir.Path("power.json")); err != nil || !last.ModTime().Equal(first.ModTime()) {
			t.Errorf("further dips cause writes (%v)", err)
		}
		set(alarm, "0") // a stronger supply
		boot(23*time.Hour+time.Minute, dipped, true)
		boot(time.Hour+time.Minute, "voltage ok", false)
	})
}
