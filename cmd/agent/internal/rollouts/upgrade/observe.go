package upgrade

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
)

const lookTimeout = 5 * time.Second

// look asks the agent. It turns to systemd and the card only if the agent is silent or has restarted.
func (w *Watcher) look(ctx context.Context, watch rollout.Watch) rollout.Sight {
	asking, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	reply, err := w.Agent.Call(asking, control.DriveChange, watch.Request())
	if watch.Knows(reply) {
		return rollout.Sight{Reply: reply}
	}
	if err != nil {
		// An agent with a damaged state directory takes no request, and is not dead.
		if s, err := w.Agent.StatusForChange(asking); err == nil && s.Rollout == nil {
			return rollout.Sight{Excused: true}
		}
	}
	shown, err := output(ctx, "systemctl", "show", "--property=ActiveState,SubState,Result,NRestarts,Restart",
		"muster.service")
	s := observeUnit(shown)
	s.Reply, s.Announced = reply, control.RestartAnnounced(w.RunDir)
	s.Excused = s.Excused || err != nil || !takesWrites(w.StateDir)
	return s
}

// observeUnit reads the output of `systemctl show`.
func observeUnit(shown string) (s rollout.Sight) {
	p := map[string]string{}
	for line := range strings.Lines(shown) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		p[key] = value
	}
	s.Restarts, _ = strconv.Atoi(p["NRestarts"])
	switch result := p["Result"]; p["ActiveState"] {
	case "inactive", "failed":
		// systemd would have started the service again, had nobody stopped it.
		s.Excused = result == "success" || p["Restart"] == "always" && (result == "exit-code" || result == "timeout")
		s.GaveUp = !s.Excused
	case "deactivating":
		s.Excused = result == "success" && p["SubState"] == "stop-sigterm" // an orderly stop
	case "activating":
		s.Excused = s.Restarts == 0 && result == "success" // systemd times a slow first start
	}
	return s
}

// takesWrites tries the disk of a directory. While that disk hangs, so does the watch.
func takesWrites(dir string) bool {
	const leastFree = 1 << 20 // for the agent, which cannot use root's reserve
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	f, err := os.CreateTemp(dir, ".probation")
	if err != nil {
		return false
	}
	defer f.Close()
	_ = os.Remove(f.Name())
	_, err = f.Write([]byte{0})
	return err == nil && f.Sync() == nil && int64(disk.Bavail)*int64(disk.Bsize) >= leastFree
}
