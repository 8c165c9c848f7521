package statedir

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestWhichCountersShowProgress(t *testing.T) {
	for name, tt := range map[string]struct {
		stat string // with the counter that grows
		want time.Duration
	}{
		"reads":                    {"%d 0 0 0 7 0 0 0 1 0 0 7 0 0 0 7 0", hangAnyway},
		"writes before Linux 4.18": {"7 0 0 0 %d 0 0 0 1 0 0", hangAnyway},
		"a slow trim":              {"7 0 0 0 7 0 0 0 1 0 0 %d 0 0 0", hangAnyway},
		"flushes":                  {"7 0 0 0 7 0 0 0 1 0 0 7 0 0 0 %d 0", hangAnyway},
		"unreadable":               {"%d", hangAnyway},
		"only the queue grows":     {"7 0 0 0 7 %[1]d 0 0 %[1]d %[1]d %[1]d 7 %[1]d 0 0 7 0", hangAfter},
	} {
		file, begin := filepath.Join(t.TempDir(), "stat"), time.Now()
		var w wait
		var waited time.Duration
		for ; ; waited += time.Second {
			if err := os.WriteFile(file, fmt.Appendf(nil, tt.stat, waited), 0o600); err != nil {
				t.Fatal(err)
			}
			if w.hangs(begin.Add(waited), completed(file)) {
				break
			}
		}
		if waited != tt.want {
			t.Errorf("%s: hangs after %v, want %v", name, waited, tt.want)
		}
	}
}
