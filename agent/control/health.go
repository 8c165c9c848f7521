package control

// Level is the overall health of a fleet.
type Level string

// The health levels, starting with the most severe.
const (
	LevelBroken  Level = "broken"  // the operator has to act
	LevelWeak    Level = "weak"    // writes work, but something should be fixed
	LevelUnknown Level = "unknown" // too little could be observed
	LevelBusy    Level = "busy"    // a change is in progress, and will finish without help
	LevelOK      Level = "ok"
)

// Health is the overall result of a diagnosis. It is computed by package doctor.
type Health struct {
	Level Level  `json:"level"`
	Text  string `json:"text"` // one sentence, without the final period
}
