package control

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"muster/internal/problem"
)

// Boards that run 0.2.0 or older send sentences without fields, and drop the fields of the reports that they pass on.
// Only this file reads those sentences. Their wording is fixed, because those versions are released.

// Completed returns the reports with the fields that older boards leave out. It changes no field that is set.
func (r Reports) Completed() Reports {
	known := r.known()
	r.Outage = r.Outage.completed()
	r.Boards = slices.Clone(r.Boards)
	for i := range r.Boards {
		b := &r.Boards[i]
		b.Warnings = slices.Clone(b.Warnings)
		for j, w := range b.Warnings {
			b.Warnings[j] = w.completed(known)
		}
		if len(b.StrangersAt) != len(b.Strangers) {
			b.StrangersAt = nil
			for _, text := range b.Strangers {
				b.StrangersAt = append(b.StrangersAt, addressIn(text))
			}
		}
		if len(b.NotVotingBoards) != len(b.NotVoting) {
			b.NotVotingBoards = nil
			for _, text := range b.NotVoting {
				b.NotVotingBoards = append(b.NotVotingBoards, known.after("voter ", text))
			}
		}
	}
	return r
}

// completed returns a copy of the outage with the recovery that its hint names.
func (o *Outage) completed() *Outage {
	if o == nil || o.Cause != OutageVoters || o.LastResort != "" {
		return o
	}
	whole := *o
	if _, rest, _ := strings.Cut(o.Hint, "network and agent; "); strings.Contains(rest, "`agent recover") {
		whole.LastResort = rest
	}
	return &whole
}

// completed returns the warning with the fields that its sentence implies. A kind that this version does not know
// counts as broken.
func (w Warning) completed(known boardIDs) Warning {
	if w.Grade != "" {
		return w
	}
	w.Grade, w.Scope = problem.Broken, problem.OfBoard
	if kind := problem.Lookup(problem.Warning, w.ID); kind != nil {
		w.Grade, w.Scope = kind.Grade, kind.Scope
	}
	w.Fault, w.Remedy, _ = strings.Cut(w.Text, "; ")
	switch w.ID {
	case "address/gone":
		if w.Cause = problem.AddressLacking.Code; strings.HasPrefix(w.Text, "this board is cut off: ") {
			w.Cause = problem.AddressAstray.Code
		}
	case "disk/peer":
		w.Board = known.after("the disk of ", w.Text)
	case "settings", "profiles":
		w.Keys = quotedKeys(w.Fault)
	}
	return w
}

// addressIn returns the first IP address in a sentence, or "".
func addressIn(text string) string {
	for _, word := range strings.Fields(text) {
		if a, err := netip.ParseAddr(strings.Trim(word, "(),")); err == nil {
			return a.String()
		}
	}
	return ""
}

var quotedKey = regexp.MustCompile("`([a-z_.]+)[:`]")

func quotedKeys(fault string) string {
	var keys []string
	for _, m := range quotedKey.FindAllStringSubmatch(fault, -1) {
		keys = append(keys, m[1])
	}
	return strings.Join(slices.Compact(keys), " ")
}

// boardIDs holds the IDs of boards by their names.
type boardIDs map[string]string

// known returns the boards that the reports mention. Where an older agent gives no ID, the name stands in for it.
func (r Reports) known() boardIDs {
	ids := boardIDs{}
	for _, name := range slices.Concat(r.Gone, r.Silent) {
		ids[name] = name
	}
	for _, b := range r.Boards {
		ids[b.Name] = b.Board
	}
	for _, b := range r.Listed {
		ids[b.Name] = b.Board
	}
	return ids
}

// after returns the ID of the board that a sentence names after its first words, or "". The longest name wins, because
// "pi (a1b2)" begins with "pi".
func (ids boardIDs) after(words, text string) string {
	best := ""
	for name := range ids {
		if len(name) > len(best) && strings.HasPrefix(text, words+name+" ") {
			best = name
		}
	}
	return ids[best]
}

// RefusalOf returns the refusal of a forwarded order from the sentence and the fields that another board has sent.
func RefusalOf(text string, fields *problem.Fields) problem.Problem {
	const justStarted = "the board that would create the new secret has only just started"
	if fields == nil && text == justStarted+"; run the command again" {
		return problem.JustStarted.Refuses(justStarted)
	}
	return fields.Refusal(text)
}
