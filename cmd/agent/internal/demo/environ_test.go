package demo

import (
	"os/exec"
	"testing"
)

func TestBoardsGetNoVariableOfTheDemo(t *testing.T) {
	t.Setenv("MUSTER_STATE_DIR", "/elsewhere")
	board := exec.Cmd{Env: boardEnviron([]string{"MUSTER_STATE_DIR=/elsewhere"})}
	if got := board.Environ(); len(got) > 0 {
		t.Errorf("a board inherits %d variables", len(got))
	}
}
