package statedir

const powerFileName = "power.json"

// Power remembers an under-voltage. It counts hours of running, because many boards boot without a clock.
type Power struct {
	HoursLeft int `json:"hours_left"` // until the warning ends
}

// Power reads the record. A missing file means no under-voltage.
func (d *Dir) Power() (Power, error) { return readOptional[Power](d.path, powerFileName) }

// KeepPower writes the record.
func (d *Dir) KeepPower(p Power) error { return d.write(powerFileName, p) }
