package cli

import (
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func ErrNoDashboard() error {
	return exit.Fail("the board does not serve a dashboard or metrics",
		problem.Hint(`check that page.listen in the profile is not off. "agent explain" shows whether the board has a profile`))
}
