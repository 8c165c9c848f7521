package containers

import "fmt"

// The owner types half of the commands of a fleet's life on a laptop.

// laptopShell lets the scripts for a board run on the laptop.
const laptopShell = `agent() { command agent --profile /root/lab.yaml "$@"; }; `

// desk returns the machine at which the owner types this episode's command: the laptop, or else the board.
func (l *life) desk(board *Board) *Board {
	if l.remote {
		return l.laptop
	}
	return board
}

// chooseDesk begins an episode. The laptop gets the fleet's profile anew only after a command on a board: its own
// commands must never lock it out.
func (l *life) chooseDesk(remote bool) {
	if remote && !l.remote {
		l.laptop.WriteFile("/root/lab.yaml", []byte(must(l.t, l.in[0], "agent", "profile", "show", "--full", "--out", "-")+"\n"), 0o600)
	}
	l.remote = remote
	// The last episode's command was seen to end in other ways, and this one may have the same words.
	must(l.t, l.laptop, "sh", "-c", "rm -f /root/.cache/muster/*-sent-*")
}

// shell returns a script as the machine needs it.
func (l *life) shell(on *Board, script string) string {
	if on == l.laptop {
		return laptopShell + script
	}
	return script
}

// withOut makes a command that changes the secret fit for the laptop, which then goes on with the new profile.
func (l *life) withOut(c lifeCommand) lifeCommand {
	if !l.remote {
		return c
	}
	out, then := fmt.Sprintf("/root/%d.yaml", l.episodes), c.then
	c.on, c.script = l.laptop, c.script+" --out "+out
	c.then = func() {
		must(l.t, l.laptop, "bash", "-ec", laptopShell+"mv "+out+" /root/lab.yaml; agent cert list")
		if then != nil {
			then()
		}
	}
	return c
}
