package control

import "fmt"

// Power has the readings of a Raspberry Pi's voltage and temperature sensors. A nil field is unknown.
type Power struct {
	Low     *bool    `json:"undervoltage"`        // the voltage is too low now
	Dipped  bool     `json:"undervoltage_recent"` // it was too low in the last day of uptime
	Celsius *float64 `json:"temperature_celsius"`
}

// Words describes the power supply, or returns "" if the board has no sensor.
func (p *Power) Words() string {
	words := "voltage ok"
	switch {
	case p == nil:
		return ""
	case p.Low == nil:
		words = "voltage unknown"
	case *p.Low:
		words = "under-voltage now"
	case p.Dipped:
		words = "under-voltage within the last day"
	}
	if p.Celsius != nil {
		words += fmt.Sprintf(", CPU temperature %.0f °C", *p.Celsius)
	}
	return words
}
