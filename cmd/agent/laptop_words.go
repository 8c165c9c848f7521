package main

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/internal/problem"
)

// wording turns sentences that a board has written for its own console into those for a laptop. Boards of every version
// write them, so the laptop cannot ask for others.
type wording struct {
	profile   string // the argument of --profile, quoted for a shell; "": this is a board, and nothing changes
	cluster   string // the fleet's name; "": not known
	subject   string // the board that "this board" means; "": not known
	boards    []control.Whereabouts
	arguments []string // of the command line
	newSecret bool     // profile is the file of --out
}

// about returns the wording for the sentences of another board.
func (w wording) about(board string) wording {
	w.subject = board
	return w
}

var (
	thisBoardWords = regexp.MustCompile(`\b[Tt]his (board|agent)\b`)
	boardPath      = regexp.MustCompile(` /\S+`)
	quotation      = regexp.MustCompile(`"[^"\n]*"`)
	// quotedCommand has the quote, the command, and the words that say where to run it.
	quotedCommand = regexp.MustCompile("(?:\\bon ([\\w.-]+|that board), )?" +
		"(`(?:dmesg|(?:" + boardPrograms + ") [^`\n]*)`|\"(?:agent|systemctl|journalctl) [^\"\n]*\")" +
		`( here\b| there\b|(?: with [a-z ]+?)? on (?:any\b|[\w.-]*\w))?`)
)

// boardPrograms are those that hints name. Typed on a laptop, they would show or change the wrong machine.
const boardPrograms = "agent|systemctl|journalctl|apt|apt-mark|dpkg|chmod|chown|chgrp|du|ss|ping"

// text rewords a text, but no quotation and none of the owner's arguments in it. Rewording it again changes nothing.
func (w wording) text(text string) string {
	if w.profile == "" {
		return text
	}
	// Every phrase that is reworded has a space.
	shield := func(words string) string { return strings.ReplaceAll(words, " ", "\x00") }
	for _, argument := range w.arguments {
		if _, value, joined := strings.Cut(argument, "="); joined && strings.HasPrefix(argument, "-") {
			argument = value
		}
		if strings.Contains(strings.TrimSpace(argument), " ") {
			text = strings.ReplaceAll(text, argument, shield(argument))
		}
	}
	text = quotation.ReplaceAllStringFunc(w.commands(text), shield)
	name := cmp.Or(w.subject, "the board")
	text = strings.NewReplacer("This board, "+name+",", name, "this board, "+name, name, " runs here", " runs on "+name,
		" run here", " run on "+name, " (this) ", " (asked)").Replace(text)
	text = thisBoardWords.ReplaceAllStringFunc(text, func(words string) string {
		if strings.HasSuffix(words, "agent") {
			return name + "'s agent"
		}
		return name
	})
	return strings.ReplaceAll(text, "\x00", " ")
}

// commands rewords the quoted commands of a text.
func (w wording) commands(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = w.line(line)
	}
	return strings.Join(lines, "\n")
}

// line rewords the quoted commands of a line, and says at its end which need a login. "on BOARD," holds to the end of its
// clause.
func (w wording) line(text string) string {
	var out strings.Builder
	var logins []string
	var way problem.Remedy
	end, clause, left := 0, "", ""
	// Only the former profile reaches a board that has missed a new secret, and that board cannot give the present one.
	lockedOut := strings.Contains(text, problem.SecretLost.Advice)
	if lockedOut {
		w.profile = presentProfile
	}
	// A profile on the boot partition neither ends a leave nor enables the service.
	staysOut := strings.Contains(text, problem.HasLeft.Advice) || strings.Contains(text, problem.KeepTheAgent)
	for _, at := range quotedCommand.FindAllStringIndex(text, -1) {
		between, match := text[end:at[0]], text[at[0]:at[1]]
		parts := quotedCommand.FindStringSubmatch(match)
		if strings.Contains(between, ";") || parts[1] != "" {
			clause = parts[1]
		}
		quote, command, after := parts[2][:1], parts[2][1:len(parts[2])-1], parts[3]
		board, here, verb := w.subject, after == " here", verbOf(command)
		place := cmp.Or(after, clause)
		if _, named, found := strings.Cut(after, " on "); found {
			place = named
		}
		switch {
		case (place == "any" || lockedOut) && isRemote(verb):
			board = ""
		case place != "" && !here:
			board = cmp.Or(w.known(place).Name, someBoard)
		case verb == "join" && left != "": // brings back the board that was to leave
			board = left
		}
		if verb == "leave" {
			left = board
		}
		reworded := w.command(command, board, clause+after != "")
		if match = strings.Replace(match, parts[2], quote+reworded+quote, 1); here && reworded != command {
			match = strings.TrimSuffix(match, after)
		}
		if name := cmp.Or(board, someBoard); strings.HasPrefix(reworded, "ssh ") {
			// After a step that only a console can take, another way for the rest would mislead.
			if logins == nil && !staysOut && !(verb == "service" && strings.HasSuffix(between, "and run ")) {
				way = w.withoutLogin(command)
			}
			if !slices.Contains(logins, name) {
				logins = append(logins, name)
			}
		}
		out.WriteString(between + match)
		end = at[1]
	}
	out.WriteString(text[end:])
	if logins != nil {
		out.WriteString(" (" + w.loginNote(strings.Join(logins, " and "), way) + ")")
	}
	return out.String()
}

func (w wording) loginNote(boards string, way problem.Remedy) string {
	if way.Cause() == "" {
		return "needs a login on " + boards
	}
	return "needs a login on " + boards + "; without one, " + w.about("").commands(way.String())
}

// withoutLogin returns what does the job of a command for a board's console, if anything does so safely. leave and claim
// decide about data that no quorum may have, and "service restart --now" is for a board that the cluster cannot spare.
func (w wording) withoutLogin(command string) problem.Remedy {
	switch verb := verbOf(command); {
	case command == "agent reboot", command == "agent service restart":
		return problem.SignReboot.Remedy(cmp.Or(w.cluster, "NAME"))
	case command == "agent service start":
		return problem.PowerCycle.Remedy()
	case verb == "yield", verb == "upgrade", verb == "join" && strings.HasSuffix(command, " --instead"),
		strings.HasPrefix(command, "du "): // the hints upgrade only downwards, which a signed order does not on every board
		return problem.NewCard.Remedy()
	case verb == "join":
		return problem.ProfileOnCard.Remedy()
	case verb == "recover", verb == "profile apply":
		return problem.CopyOfFile.Remedy(boardPath.ReplaceAllString(command, " FILE"))
	}
	return problem.Remedy{}
}

// someBoard is the placeholder for a board that a sentence does not name.
const someBoard = "BOARD"

// presentProfile is the placeholder for the profile that has replaced the laptop's.
const presentProfile = "PRESENT-PROFILE"

func (w wording) known(name string) control.Whereabouts {
	if i := slices.IndexFunc(w.boards, func(b control.Whereabouts) bool { return b.Name == name }); i >= 0 {
		return w.boards[i]
	}
	return control.Whereabouts{}
}

// verbOf returns the verb of a command line of the agent; "" for another program.
func verbOf(command string) string {
	words := append(strings.Fields(command), "", "", "")
	switch both := words[1] + " " + words[2]; {
	case words[0] != "agent":
		return ""
	case isRemote(both) || slices.Contains(portableVerbs, both):
		return both
	}
	return words[1]
}

// command rewords a command that was meant for a board's console. placed says that the sentence names that board.
func (w wording) command(command, board string, placed bool) string {
	verb := verbOf(command)
	switch need, remote := remoteVerbs[verb]; {
	case strings.Contains(command, " --help"), verb == "env", remote && strings.Contains(command, " --profile "):
		return command
	case command == "journalctl -u muster":
		return w.remote("agent report", "") // has the recent log of every board
	case needsTheBoard(verb, command):
	case remote && (need.bound || placed && !need.orders) && verb != "etcdctl" && (verb != "delete" || placed):
		return w.remote(command, board)
	case remote:
		return w.remote(command, "")
	case verb != "" && slices.Contains(portableVerbs, verb):
		return command
	}
	ssh := "ssh " + cmp.Or(w.known(board).Address, board, someBoard) + " sudo "
	return ssh + strings.ReplaceAll(command, "; ", "; "+ssh)
}

// needsTheBoard reports whether a verb's arguments name a file, an account or the archive of the board.
func needsTheBoard(verb, command string) bool {
	has := func(text string) bool { return strings.Contains(command, text) }
	return verb != "etcdctl" && verb != "delete" && has(" /") && !has(" --prefix /") || verb == "cert issue" && has(" --for ") ||
		verb == "restore" && has(" --after ") || verb == "salvage" && !has(" --dismiss")
}

// remote adds the flags that lead a command to the fleet, and to one board if that is given.
func (w wording) remote(command, board string) string {
	if w.profile == "" {
		return command
	}
	verb, flags := verbOf(command), " --profile "+w.profile
	if slices.ContainsFunc(w.boards, func(b control.Whereabouts) bool { return b.Name == board && b != w.known(board) }) {
		board = w.known(board).Address // an older board lists namesakes alike
	}
	if board != "" {
		flags += " --board " + board
	}
	endsSecret := verb == "expel" || verb == "rotate" && strings.Contains(command, " --finish") && !w.newSecret
	if endsSecret && !strings.Contains(command, " --out ") {
		command += " --out FILE"
	}
	return strings.Replace(command, " "+verb, " "+verb+flags, 1)
}

// step rewords a line of doctor's help, for a finding about some boards. A command that a label sends to a board's
// console stays as it is, unless it only asks that board.
func (w wording) step(line string, boards []string) []string {
	label, command, labelled := problem.Command(line)
	place, placed := strings.CutPrefix(label, "on ")
	switch verb := verbOf(command); {
	case w.profile == "":
	case !labelled && verbOf(line) != "":
		line = w.command(line, w.subject, false)
	case !labelled:
		line = w.text(line)
	case placed && (verb == "explain" || verb == "status"):
		if len(boards) < 2 || w.known(place).Name != "" {
			boards = []string{place}
		}
		var each []string
		for _, board := range boards[:min(len(boards), boardsAsked)] {
			each = append(each, w.remote(command, board))
		}
		return each
	case placed:
		return []string{line, w.loginNote(place, w.withoutLogin(command))}
	case isRemote(verb):
		line = strings.TrimSuffix(line, command) + w.command(command, w.subject, false)
	}
	return []string{line}
}

// boardsAsked is as many boards as doctor names in a sentence.
const boardsAsked = 4

// findings rewords doctor's findings, each for the board that it is about.
func (w wording) findings(all []doctor.Finding) []doctor.Finding {
	all = slices.Clone(all)
	for i := range all {
		f, own := &all[i], w
		switch {
		case f.Check == problem.GoneCheck.ID: // a board that is gone says nothing, and takes no command
		case len(f.Boards) == 1:
			own = w.about(f.Boards[0])
		case len(f.Boards) > 1:
			own = w.about("")
		}
		var help []string
		for _, line := range f.Help {
			help = append(help, own.step(line, f.Boards)...)
		}
		f.Text, f.Help = own.text(f.Text), help
	}
	return all
}
