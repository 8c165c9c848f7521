package postgresql

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
)

const historySuffix = ".history"

// newestTimeline returns the last timeline on which a database has written or received WAL. Its control file may be
// minutes behind. A history file does not count, because a replica also fetches those of timelines that it cannot follow.
func newestTimeline(data string) (newest uint32, err error) {
	files, err := os.ReadDir(filepath.Join(data, "pg_wal"))
	for _, file := range files {
		const segmentName, timelineDigits = 24, 8
		if len(file.Name()) != segmentName {
			continue
		}
		if timeline, err := strconv.ParseUint(file.Name()[:timelineDigits], 16, 32); err == nil {
			newest = max(newest, uint32(timeline))
		}
	}
	return newest, err
}

// newestHistory returns "" for a database on its first timeline.
func newestHistory(data string) (decision.History, error) {
	files, _ := filepath.Glob(filepath.Join(data, "pg_wal", "*"+historySuffix)) // the pattern is valid
	if len(files) == 0 {
		return "", nil
	}
	text, err := os.ReadFile(files[len(files)-1])
	return decision.History(text), err
}

// markPromotion makes the history of the timeline after this one unique, because PostgreSQL copies comments into it.
func markPromotion(data string, timeline uint32) error {
	path := filepath.Join(data, "pg_wal", fmt.Sprintf("%08X%s", timeline, historySuffix))
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the first timeline has no history
		return err
	}
	return durable.Replace(path, 0o600, durable.Bytes(append(text, decision.PromotionMark(rand.Text())...)))
}
