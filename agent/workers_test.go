package agent

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestWithinNamesWhatDoesNotEnd(t *testing.T) {
	var said bytes.Buffer
	hang := make(chan struct{})
	defer close(hang)
	if err := awaitShutdown(zerolog.New(&said), "the part that hangs", time.Millisecond,
		func() error { <-hang; return nil }); err != nil {
		t.Error(err)
	}
	if !strings.Contains(said.String(), "the part that hangs") {
		t.Errorf("the log says %q", said.String())
	}
	said.Reset()
	if err := awaitShutdown(zerolog.New(&said), "another", time.Minute,
		func() error { return io.EOF }); err != io.EOF ||
		said.Len() > 0 {
		t.Errorf("%v, %q", err, said.String())
	}
}
