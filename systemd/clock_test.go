package systemd

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// tree has a file for each PATH=TEXT.
func tree(files []string) fstest.MapFS {
	root := fstest.MapFS{}
	for _, file := range files {
		path, text, _ := strings.Cut(file, "=")
		root[path] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

func TestClockSource(t *testing.T) {
	const timesyncd, rtc = "run/systemd/timesync", "sys/class/rtc/rtc0/since_epoch="
	for name, c := range map[string]struct {
		files      []string
		set, unset bool
	}{
		"chrony, or a container": {},
		"chrony and no battery":  {files: []string{rtc + "42\n"}},
		"synchronized":           {files: []string{timesyncd + "/synchronized"}, set: true},
		"offline":                {files: []string{timesyncd}, unset: true},
		"offline, no battery":    {files: []string{timesyncd, rtc + "42\n"}, unset: true},
		"offline, a battery":     {files: []string{timesyncd, rtc + "1000000030\n"}, set: true},
	} {
		if set, unset := clockSource(tree(c.files), time.Unix(1e9, 0)); set != c.set || unset != c.unset {
			t.Errorf("%s: set %t, unset %t", name, set, unset)
		}
	}
}
