package agent

import (
	"slices"
	"time"

	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/profiles"
)

// aloneAfterJoin is how long a board looks for the others by the fleet's settings, before it does so by its file.
const aloneAfterJoin = 20 * time.Second

// joinHere carries out `agent join --foreground`, whose file is installed by now. That command also starts a container
// after each boot, which must not undo the fleet's settings. So only a changed file is put in force at once.
func (a *Agent) joinHere() {
	c := a.board.config
	if c.Profile == "" || c.Restarted {
		return
	}
	a.profile.seeking = true
	last, err := statedir.LastProfile(c.StateDir)
	if file, fileErr := profiles.Load(a.profile.path); err == nil && fileErr == nil && len(edited(file, last)) > 0 {
		a.prevail(file, "")
	}
}

// seekByFile restarts with the file's seeds and mDNS, if a board that was joined finds nobody without them.
func (a *Agent) seekByFile() {
	switch s := &a.board.state; {
	case !a.profile.seeking || a.fleet == nil:
	case bootstrap.QuorumAnswers(*s) || slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive }):
		a.profile.seeking = false
	case s.Now.Sub(a.server.Started) >= aloneAfterJoin:
		a.profile.seeking = false
		a.restart.over = a.prevail(a.fleet.file, "discovery.") || a.restart.over
	}
}

// prevail reports whether placing.Prevail changes a value.
func (a *Agent) prevail(file *profiles.Profile, prefix string) bool {
	keys, warning, err := placing.Prevail(a.board.config.StateDir, file, prefix, 0)
	if err != nil {
		warning = err.Error() + "; check the disk, and join again"
	}
	if warning != "" {
		a.board.log.Warn().Msg(warning)
	}
	return len(keys) > 0
}
