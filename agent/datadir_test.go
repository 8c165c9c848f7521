package agent

import (
	"bytes"
	"testing"

	"github.com/rs/zerolog"

	"muster/internal/bugreport"
)

// The etcd of a restore or a test restore holds the same data as a member.
func TestLogOfATemporaryEtcdKeepsNoUserData(t *testing.T) {
	recent := new(bugreport.Log)
	b := board{log: zerolog.New(recent)}
	log := b.offline().Log
	log.Warn().Str("detail", "{range_begin:MARKED; range_end:}").Str("user-name", "MARKED").Msg("trace[1] range")
	if lines := recent.Lines(); len(lines) != 1 || bytes.Contains(lines[0], []byte("MARKED")) {
		t.Errorf("%s", lines)
	}
}
