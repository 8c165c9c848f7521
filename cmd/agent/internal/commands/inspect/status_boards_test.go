package inspect

import (
	"fmt"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
)

// large is a fleet of so many boards, three of which vote. Some of them are not well.
func large(n int) control.Status {
	s := agenttest.VoterGone()
	s.Fleet.BoardsExpected, s.Fleet.BoardsAlive = n, n-1
	for i := len(s.Boards) + 1; i <= n; i++ {
		b := s.Boards[3]
		b.ID, b.Name, b.Address = fmt.Sprintf("8f3a%012d", i), fmt.Sprintf("machine-%d", i),
			new(fmt.Sprintf("10.0.0.%d", i))
		s.Boards = append(s.Boards, b)
	}
	s.Boards[6].Standing, s.Boards[6].State = "wrong", new("disk/full")
	s.Boards[7].Standing, s.Boards[7].State = "busy", new("restart/asked")
	s.Boards[9].Version = new("dev-1")
	return s
}

func TestWatchShowsTheWholeFleetOnOneScreen(t *testing.T) {
	for name, s := range map[string]control.Status{"healthy": agenttest.Healthy(), "voter-gone": agenttest.VoterGone(),
		"founding": agenttest.Founding(), "quorum-lost": agenttest.QuorumLost(), "60-boards": large(60),
		"200-boards": large(200)} {
		text := liveStatus(s)
		clitest.Golden(t, "watch-"+name+".txt", text)
		lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
		if len(lines) >= screenLines {
			t.Errorf("%s: %d lines", name, len(lines))
		}
		for _, line := range lines {
			if len(line) > 80 {
				t.Errorf("%s: %d columns: %s", name, len(line), line)
			}
		}
	}
}

// TestAlikeBoardsShareALine where there is no room for all, the least grave ones first. None is left out.
func TestAlikeBoardsShareALine(t *testing.T) {
	var rows []control.Line
	for i := range 10 {
		rows = append(rows, control.Line{Name: fmt.Sprint(i), Role: []string{"voter", "standby"}[i/5], State: "well"})
	}
	for lines, want := range map[int]string{20: "0 1 2 3 4 5 6 7 8 9", 10: "0 1 2 3 4 5 6 7 8 9",
		9: "0 1 2 3 4 5 boards", 6: "0 1 2 3 4 5 boards", 5: "5 boards 5 boards", 1: "5 boards 5 boards"} {
		var names []string
		for _, r := range folded(rows, lines) {
			names = append(names, r.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%d lines: %s, want %s", lines, got, want)
		}
	}
}

func TestALargeFleetShowsTheHardwareOfBoardsInTrouble(t *testing.T) {
	const want = "Hardware:  machine-2  Raspberry Pi 4 Model B, MAC dc:a6:32:01:02:02, to help you find it\n"
	if got := hardwareText(large(60), agenttest.Now, true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
