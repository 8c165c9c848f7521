package card

import (
	"strings"

	"muster/internal/quote"
	"muster/profiles"
)

// vendor-data passes the name in nameFile to "agent hostname" once, and then renames the file to usedNameFile.
const (
	nameFile     = "muster.hostname"
	usedNameFile = "muster.hostname.used"
)

func (c Card) nameIn(file string) string {
	return strings.TrimSpace(string(profiles.Text([]byte(c.text(file)))))
}

// Name returns the host name that the card gives its board at the next boot, or has given it before. It may be "".
func (c Card) Name() string {
	if c.has(nameFile) {
		return c.nameIn(nameFile)
	}
	return c.nameIn(usedNameFile)
}

// putName keeps a name that the card already has, unless another is wanted.
func (ch *Changes) putName(name string) {
	if name != "" {
		ch.put(nameFile, name+"\n", "write "+nameFile+", which names the board "+name)
	} else if ch.card.has(nameFile) {
		ch.notes = append(ch.notes, ch.card.describeName())
	}
}

// describeName returns "" if the card has never named its board.
func (c Card) describeName() string {
	name := c.Name()
	if name == "" && !c.has(nameFile) {
		return ""
	}
	if _, err := profiles.ExpandHostname(name, "000000"); err != nil {
		return "Host name: not set, because the name in " + nameFile + " " + quote.Text(err.Error()) + "."
	}
	if c.has(nameFile) {
		return "Host name: " + name + ", from the next boot."
	}
	return "Host name: " + name + " at an earlier boot. The board may have been renamed since."
}
