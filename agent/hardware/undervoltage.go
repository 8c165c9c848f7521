package hardware

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Supply is the under-voltage sensor of a Raspberry Pi, which every user may read (Linux,
// drivers/hwmon/raspberrypi-hwmon.c).
type Supply struct{ alarm, temperature string }

// FindSupply looks for the sensor; root is as for [Read].
func FindSupply(root string) (Supply, bool) {
	names, _ := filepath.Glob(filepath.Join(root, "sys/class/hwmon/*/name"))
	for _, file := range names {
		if name, _ := os.ReadFile(file); string(name) == "rpi_volt\n" {
			return Supply{filepath.Join(filepath.Dir(file), "in0_lcrit_alarm"),
				filepath.Join(root, "sys/class/thermal/thermal_zone0/temp")}, true
		}
	}
	return Supply{}, false
}

// Low reports whether the voltage dipped between the driver's last two polls, which are 2 s apart; nil: unknown.
func (s Supply) Low() *bool {
	if n, err := readNumber(s.alarm); err == nil {
		return new(n != 0)
	}
	return nil
}

// Celsius returns the processor's temperature; nil: unknown.
func (s Supply) Celsius() *float64 {
	if n, err := readNumber(s.temperature); err == nil {
		return new(float64(n) / 1000)
	}
	return nil
}

func readNumber(file string) (int, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(text)))
}
