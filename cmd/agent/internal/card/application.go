package card

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/profiles"
)

var (
	applicationName = regexp.MustCompile(`^[a-z][a-z0-9]*$`)
	// A user-data selects an application with one command. Up to 0.5.0, it held the whole setup.
	selectingCommand = regexp.MustCompile(`(?m)^[^#\n]*(?:\becho +["']?(\w+)["']? *> */etc/muster-application\b|` +
		`--unit=muster-setup --description='Set up (\w+)')`)
)

// applicationInFile returns the name in muster.application, or "" unless vendor-data would accept it.
func (c Card) applicationInFile() string {
	return applicationName.FindString(strings.TrimSpace(string(profiles.Text([]byte(c.text(applicationFile))))))
}

// applicationInUserData returns the application that user-data selects, or "".
func (c Card) applicationInUserData() string {
	if found := selectingCommand.FindStringSubmatch(c.text(userData)); found != nil {
		return found[1] + found[2]
	}
	return ""
}

// application returns the one that the board sets up, or "". user-data runs before the hook, so it counts first.
func (c Card) application() string { return cmp.Or(c.applicationInUserData(), c.applicationInFile()) }

// checkApplication refuses an application that the board would not take, because it never replaces its first one.
func (c Card) checkApplication(want string) error {
	copied, named := c.applicationInUserData(), c.applicationInFile()
	switch {
	case want == "":
		return nil
	case copied != "" && copied != want:
		return exit.Refuse(fmt.Sprintf("cannot set up %s, because the user-data at %s already sets up %s", want, c.Dir,
			copied), problem.CardSetsUpOther.Remedy())
	case named != "" && named != want && c.mayHoldData():
		return exit.Refuse(fmt.Sprintf("cannot set up %s, because the card at %s has been used, and its %s selects %s",
			want, c.Dir, applicationFile, named), problem.CardHasOtherApplication.Remedy())
	}
	return nil
}

func (ch *Changes) putApplication(want string) {
	c := ch.card
	switch {
	case want != "":
		ch.put(applicationFile, want+"\n", "write "+applicationFile+", so that the board sets up "+want)
	case c.applicationInUserData() != "" || c.applicationInFile() != "" && c.mayHoldData():
		ch.Warnings = append(ch.Warnings, "This card already sets up "+c.application()+". That stays as it is.")
	case c.has(applicationFile):
		ch.remove = append(ch.remove, c.named(applicationFile))
		ch.steps = append(ch.steps, "remove "+applicationFile+", because no application was chosen for this fleet")
	}
}

// describeApplication returns the line for "agent card --check".
func (c Card) describeApplication() string {
	if c.application() == "" && c.has(applicationFile) {
		return "Application: none, because " + applicationFile + " must hold one lower-case word, such as postgresql"
	}
	return "Application: " + cmp.Or(c.application(), "none")
}
