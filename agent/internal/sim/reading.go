package sim

import (
	"regexp"
	"slices"
	"strings"
)

// This file reads Muster's sentences as an owner does. No other file of the simulation looks at them.

// deed is something that a hint tells the owner to do.
type deed string

const (
	switchOn   deed = "switch on"
	mendLink   deed = "mend the network"
	freeDisk   deed = "free the disk"
	startAgent deed = "start the agent"
	giveFile   deed = "give a profile"
	askDoctor  deed = "ask doctor"
	askThere   deed = "ask another board"
	lookFirst  deed = "do something else that is harmless"
	claimData  deed = "claim"
	recoverNow deed = "recover"
	yieldData  deed = "yield"
	deleteKeys deed = "delete keys"
)

func (d deed) destroys() bool { return d == recoverNow || d == yieldData || d == deleteKeys }

var phrases = []struct {
	deed  deed
	words *regexp.Regexp
}{
	{switchOn, regexp.MustCompile(`(switch|power) (\S+ ){0,3}on\b|check .*(power|are on)`)},
	{mendLink, regexp.MustCompile(`check .*(network|cable|switch)|firewall|isolat`)},
	{freeDisk, regexp.MustCompile(`(free|make) (\S+ ){0,3}(space|room)`)},
	{startAgent, regexp.MustCompile(`agent service start|check .*\bagent\b`)},
	{giveFile, regexp.MustCompile(`agent join`)},
	{askDoctor, regexp.MustCompile(`agent doctor`)},
	{askThere, regexp.MustCompile("agent (status|explain)")},
	{lookFirst, regexp.MustCompile(`put .*back|by (itself|themselves)|switch .*off|more memory|install|end other|raise`)},
	{claimData, regexp.MustCompile(`agent claim`)},
	{recoverNow, regexp.MustCompile("agent recover( --(check|from|gone)|`|$)")},
	{yieldData, regexp.MustCompile(`agent yield`)},
	{deleteKeys, regexp.MustCompile(`agent delete|delete keys`)},
}

var (
	stepEnd    = regexp.MustCompile(`; |\. |\n`)
	ifGone     = regexp.MustCompile(`\b[iI]f .*(for good|never comes? back|lost|broken)`)
	condition  = regexp.MustCompile(`\b([iI]f|[uU]nless|once|when)\b.*`)
	boardName  = regexp.MustCompile(`board-\d+`)
	quorumEnd  = regexp.MustCompile(`for good|the data (of most voters )?is gone`)
	itself     = regexp.MustCompile(`this board|its own|\bhere\b`)
	everyBoard = regexp.MustCompile(`the other voters|the boards that hold|between the boards|each board`)
	deserted   = regexp.MustCompile(`cluster ([0-9a-f]+)(, most of whose members)? are gone for good`)
	dataEnd    = regexp.MustCompile(`no known board has its data`)
)

const liveData = "live data fills"

// step is one deed of a hint.
type step struct {
	deed   deed
	ifGone bool // only for boards that never come back
}

// reading is what an owner takes from a text.
type reading struct {
	steps      []step // in the order of the text
	quorumLost bool   // it states that the quorum's data is lost
	deserted   string // the ID of another cluster of which it states that
	filled     bool   // it states that live data fills the quota
	wasFilled  bool   // it states the same, unless keys were deleted since
	allLost    bool   // it states that all data is
}

// read understands a text. Boards repeat themselves, so the world remembers each.
func (w *World) read(text string) reading {
	r, known := w.readings[text]
	if known || text == "" {
		return r
	}
	for _, part := range stepEnd.Split(text, -1) {
		var found []step
		at := map[deed]int{}
		for _, p := range phrases {
			if where := p.words.FindStringIndex(part); where != nil {
				found, at[p.deed] = append(found, step{p.deed, ifGone.MatchString(part[:where[0]])}), where[0]
			}
		}
		slices.SortStableFunc(found, func(a, b step) int { return at[a.deed] - at[b.deed] })
		r.steps = append(r.steps, found...)
		stated := condition.ReplaceAllString(part, "")
		if other := deserted.FindStringSubmatch(stated); other != nil {
			r.deserted = other[1]
			continue
		}
		r.wasFilled = r.wasFilled || strings.Contains(part, liveData)
		r.filled = r.filled || strings.Contains(stated, liveData)
		r.quorumLost, r.allLost = r.quorumLost || quorumEnd.MatchString(stated), r.allLost || dataEnd.MatchString(stated)
	}
	w.readings[text] = r
	return r
}

// mayAlarm is a quick test for texts that can name a loss or a deed that destroys.
func mayAlarm(text string) bool {
	return slices.ContainsFunc([]string{"recover", "yield", "delete", "for good", "is gone", "no known board", liveData},
		func(word string) bool { return strings.Contains(text, word) })
}

// namedIn returns the boards that a text names.
func (w *World) namedIn(text string) (named []*board) {
	names := boardName.FindAllString(text, -1)
	for _, b := range w.boards {
		if slices.Contains(names, b.name()) {
			named = append(named, b)
		}
	}
	return named
}

// meantBy returns the boards that an owner looks at after a text: those that it names, else all.
func (w *World) meantBy(speaker *board, text string) []*board {
	named := w.namedIn(text)
	switch {
	case len(named) == 0, everyBoard.MatchString(text):
		return w.boards
	case itself.MatchString(text):
		return append(named, speaker)
	}
	return named
}
