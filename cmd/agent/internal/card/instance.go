package card

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"gopkg.in/yaml.v3"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// cloud-init takes a boot with another instance ID for a first boot, and runs the owner's commands again, which may
// format a disk. It takes the ID from the kernel's command line, else from meta-data, else it is "nocloud".

const instanceKey = "instance-id"

var (
	noCloudOption  = regexp.MustCompile(`(?:^|\s)ds=nocloud\S*`)
	instanceOption = regexp.MustCompile(`;(?:i|instance-id)=([^;]*)`)
	instanceLine   = regexp.MustCompile(`(?m)^instance-id:[^\r\n]*`)
)

// instanceIn returns the ID that Raspberry Pi Imager adds to the command line.
func instanceIn(cmdline string) (id string, found bool) {
	for _, option := range noCloudOption.FindAllString(cmdline, -1) {
		id, found = "", false // only the last option counts
		for _, match := range instanceOption.FindAllStringSubmatch(option, -1) {
			id, found = match[1], true
		}
	}
	return id, found
}

// withoutInstanceID removes that ID. While it is there, cloud-init uses what it cached at the first boot, and ignores
// new files.
func withoutInstanceID(cmdline string) string {
	return noCloudOption.ReplaceAllStringFunc(cmdline, func(option string) string {
		return instanceOption.ReplaceAllString(option, "")
	})
}

// lineFor has quotes where cloud-init would otherwise read something else than a text, such as 7 for 007.
func lineFor(id string) string {
	line, _ := yaml.Marshal(map[string]string{instanceKey: id}) // a text can always be written
	return strings.TrimSpace(string(line))
}

func hasInstanceID(meta, id string) bool {
	keys, _ := parseMapping(meta) // cloud-init takes no ID from a file that it cannot parse
	value := keys.get(instanceKey)
	return value != nil && value.Value == id && (value.Style != 0 || lineFor(id) == instanceKey+": "+id)
}

// withInstanceID returns a meta-data that gives this ID, and false if its layout does not allow that.
func withInstanceID(meta, id string) (string, bool) {
	switch {
	case hasInstanceID(meta, id):
	case instanceLine.MatchString(meta):
		meta = instanceLine.ReplaceAllLiteralString(meta, lineFor(id))
	case meta == "" || strings.HasSuffix(meta, "\n"):
		meta += lineFor(id) + "\n"
	default:
		meta += "\n" + lineFor(id) + "\n"
	}
	return meta, hasInstanceID(meta, id)
}

// putMetaData makes sure that the card has that file, and that the ID stays the same. It must come before editCmdline.
func (ch *Changes) putMetaData() error {
	c := ch.card
	id, onCmdline := instanceIn(c.text(c.cmdlinePath()))
	switch {
	case onCmdline && !c.neverBooted():
		text, ok := withInstanceID(c.text(metaData), id)
		if !ok {
			return exit.Refuse(fmt.Sprintf("cannot move the instance ID from %s to the meta-data at %s. Without it, "+
				"the board would repeat its first boot", c.cmdlinePath(), c.Dir),
				problem.CardHasOddMetaData.Remedy(lineFor(id)))
		}
		ch.put(cmp.Or(c.named(metaData), metaData), text, "edit meta-data: set the instance ID that "+c.cmdlinePath()+
			" has now, so that the board does not repeat its first boot")
	case c.has(metaData):
	case c.neverBooted():
		ch.put(metaData, "", "add meta-data, which cloud-init needs")
	default:
		return exit.Refuse("meta-data is missing at "+c.Dir+". If the card has booted before, a new one could make "+
			"the board repeat its first boot, with the commands in user-data", problem.CardLacksMetaData.Remedy())
	}
	return nil
}
