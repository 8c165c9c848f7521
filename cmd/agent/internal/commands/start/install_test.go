package start

import "testing"

func TestInstallTakesTheShortFormOfYes(t *testing.T) {
	cmd := new(Group).installCommand()
	if err := cmd.ParseFlags([]string{"-y"}); err != nil || !cmd.Flags().Changed("yes") {
		t.Errorf("-y did not set --yes: %v", err)
	}
}
