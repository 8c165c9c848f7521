package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/sudo"
)

func TestReferenceOfTheCommands(t *testing.T) {
	clitest.Generated(t, "../../docs/reference/commands.md", commandsMarkdown(t, newTestApp(t).Root()))
}

// referencePage is a generated document.
type referencePage struct{ strings.Builder }

func (p *referencePage) line(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }
func (p *referencePage) paragraph(text string)           { p.line("%s\n", fill(text)) }
func (p *referencePage) text() string                    { return strings.TrimRight(p.String(), "\n") + "\n" }

// fill wraps a paragraph at 120 columns. No line may begin with "- ", which Markdown reads as a list.
func fill(text string) string {
	const glued = " -\x00"
	text = strings.ReplaceAll(strings.Join(strings.Fields(text), " "), " - ", glued)
	return strings.ReplaceAll(strings.Join(output.Wrap(text, 120, ""), "\n"), glued, " - ")
}

// literals matches what help texts mean literally: quoted text, flags, variables, paths and names with an underscore.
var literals = regexp.MustCompile(`"[^"]+"|\B--[a-z][a-z-]*|\$\w+|\B~?/[\w/.-]*\w/?|\b\w*_\w+(=\w+)?|\S*\*`)

// markdown turns a help text's literals into code spans.
func markdown(text string) string {
	return literals.ReplaceAllStringFunc(text, func(s string) string {
		if rest, ok := strings.CutPrefix(s, "("); ok {
			return "(`" + rest + "`"
		}
		return "`" + strings.Trim(s, `"`) + "`"
	})
}

// documented returns the commands below a command. Of the hidden ones, only man is meant to be typed.
func documented(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return !c.IsAvailableCommand() && c.Name() != "man"
	})
}

func commandsMarkdown(t *testing.T, root *cobra.Command) string {
	var p referencePage
	shared := sharedFlags(t, root)
	p.line("# Commands\n")
	p.paragraph("This is an index of the commands. For a command's description, flags and examples, run " +
		"`agent COMMAND --help`, or read its manual page on a board, such as `man agent-snapshot-export`. The program " +
		"is also installed as `muster`.")
	p.paragraph("The tables name each command's own flags. Many commands also take [shared flags](#shared-flags). " +
		"The [global flags](#global-flags) and the [exit codes](#exit-codes) apply to all of them.")
	for _, group := range root.Groups() {
		p.line("## %s\n\n| command | what it does | flags |\n|---|---|---|", strings.TrimSuffix(group.Title, ":"))
		for _, command := range documented(root) {
			if command.GroupID == group.ID {
				p.command(command, shared)
			}
		}
		p.line("")
	}

	p.line("## Global flags\n\n| flag | variable | default | meaning |\n|---|---|---|---|")
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		p.line("| `--%s` | `%s` | `%s` | %s |", f.Name, cli.VariableOf(f), f.DefValue, markdown(f.Usage))
	})
	p.line("")
	p.paragraph("A flag overrides its variable. Colour and cursor movement are used only when standard output is a " +
		"terminal. `NO_COLOR` or `TERM=dumb` turns colour off.")

	p.line("## Shared flags\n")
	p.paragraph("Many commands have these flags in common. A command's `--help` lists the ones that it takes.")
	p.line("| flag | default | meaning |\n|---|---|---|")
	for _, f := range shared {
		p.flag(f)
	}
	p.line("")

	p.line("## Files\n")
	p.paragraph("A file named `-` means standard input or output, and `./-` is a file of that name. An " +
		"argument that cannot be a stream, such as a directory or a package, rejects `-` with exit code 2. A command that reads from a pipe " +
		"cannot prompt you, so it needs `--yes` or `--passphrase-file`. Archives and snapshots are not written to a terminal.")
	p.paragraph("Under `sudo`, new certificates, snapshots, reports, profiles and keys belong to the user who called " +
		"it, and so do the directories created for them. They still belong to root in Muster's own directories, and below " +
		markdown(strings.Join(sudo.SystemDirs, ", ")) + " unless that user owns the directory.")

	p.line("## Exit codes\n\n| code | meaning |\n|---|---|")
	for code, meaning := range exit.Meanings {
		p.line("| %d | %s |", code, meaning)
	}
	p.line("")
	p.paragraph("An error goes to standard error as `agent: COMMAND: reason`, followed by `hint: next step` where " +
		"there is one. With `-o json`, standard output holds only JSON. `agent etcdctl` exits with etcdctl's codes.")
	p.paragraph("This page is generated from the commands in `cmd/agent` by `go test ./cmd/agent -update`. Do not edit it.")
	return p.text()
}

// command writes the rows of a command and of those below it. Each row has an anchor for links from other pages.
func (p *referencePage) command(command *cobra.Command, shared []*pflag.Flag) {
	var own []string
	command.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !isAmong(f, shared) {
			own = append(own, "`--"+f.Name+"`")
		}
	})
	usage := strings.ReplaceAll(strings.TrimPrefix(command.UseLine(), "agent "), " [flags]", "")
	p.line("| <a id=%q></a>`%s` | %s | %s |", strings.ReplaceAll(command.CommandPath(), " ", "-"), cell(usage),
		markdown(command.Short), strings.Join(own, " "))
	for _, below := range documented(command) {
		p.command(below, shared)
	}
}

// cell escapes what would end a cell of a table.
func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// sharedFlags returns the flags that the page describes only once, as a command that has them declares them.
func sharedFlags(t *testing.T, root *cobra.Command) []*pflag.Flag {
	t.Helper()
	var shared []*pflag.Flag
	for _, from := range []struct{ command, flag string }{
		{"status", "profile"}, {"status", "board"}, {"status", "via"}, {"status", "output"},
		{"leave", "yes"}, {"upgrade", "key"}, {"upgrade", "passphrase-file"},
	} {
		command, _, err := root.Find([]string{from.command})
		if err != nil {
			t.Fatal(err)
		}
		f := command.Flags().Lookup(from.flag)
		if f == nil {
			t.Fatalf("agent %s has no flag --%s", from.command, from.flag)
		}
		shared = append(shared, f)
	}
	return shared
}

// isAmong compares more than the name, because the --profile of join, for example, has another meaning.
func isAmong(f *pflag.Flag, flags []*pflag.Flag) bool {
	return slices.ContainsFunc(flags, func(s *pflag.Flag) bool {
		return s.Name == f.Name && s.Usage == f.Usage && s.DefValue == f.DefValue
	})
}

func (p *referencePage) flag(f *pflag.Flag) {
	value, meaning := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + placeholder(value))
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	byDefault := ""
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		byDefault = "`" + f.DefValue + "`"
	} else if m := regexp.MustCompile(`^(.*) \(default: (.*)\)$`).FindStringSubmatch(meaning); m != nil {
		meaning = m[1]
		byDefault = markdown(m[2])
	}
	p.line("| `%s` | %s | %s |", cell(name), byDefault, cell(markdown(meaning)))
}

// placeholder writes pflag's type names as the help texts write their own placeholders.
func placeholder(value string) string {
	return cmp.Or(map[string]string{"word": "WORD", "string": "TEXT", "int": "N", "duration": "DURATION"}[value], value)
}
