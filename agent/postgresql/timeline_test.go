package postgresql

import (
	"regexp"
	"testing"
)

func TestNewestTimeline(t *testing.T) {
	data := t.TempDir()
	if _, err := newestTimeline(data); err == nil {
		t.Error("a directory without WAL has a timeline")
	}
	fill(t, data, "pg_wal/000000090000000000000012=", "pg_wal/0000000A0000000000000011=", "pg_wal/0000000B.history=")
	if timeline, err := newestTimeline(data); timeline != 10 || err != nil {
		t.Errorf("the timeline is %d: %v", timeline, err)
	}
}

func TestMarkPromotion(t *testing.T) {
	data := t.TempDir()
	fill(t, data, "pg_wal/00000009.history=older", "pg_wal/0000000A.history=9\t0/1\tx\n")
	for _, timeline := range []uint32{1, 10} {
		if err := markPromotion(data, timeline); err != nil {
			t.Fatal(err)
		}
	}
	if got := must(newestHistory(data)); !regexp.MustCompile(`^9\t0/1\tx\n\n# promotion \w{20,}\n$`).MatchString(string(got)) {
		t.Errorf("the history is %q", got)
	}
}
