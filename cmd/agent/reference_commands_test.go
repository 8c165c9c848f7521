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
type referencePage struct {
	strings.Builder
	shared []*pflag.Flag // the flags that the page describes only once
}

func (p *referencePage) line(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }
func (p *referencePage) paragraph(text string)           { p.line("%s\n", fill(text)) }
func (p *referencePage) code(text string)                { p.line("```text\n%s\n```\n", text) }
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
	p := referencePage{shared: sharedFlags(t, root)}
	p.line("# Command reference\n")
	p.paragraph("Generated from the help texts in `cmd/agent` by `go test ./cmd/agent -update`. Do not edit.")
	p.paragraph("Run `agent COMMAND [flags]`. The program is also installed as `muster`. `agent COMMAND --help` and " +
		"`agent help COMMAND` print the texts below, and `agent --version` is `agent version`. " +
		"[Global flags](#global-flags) and [exit codes](#exit-codes) apply to all commands.")
	var commands []*cobra.Command
	for _, group := range root.Groups() {
		p.line("| %s | |\n|---|---|", strings.TrimSuffix(group.Title, ":"))
		for _, command := range documented(root) {
			if command.GroupID == group.ID {
				p.line("| [`%s`](#agent-%[1]s) | %s |", command.Name(), markdown(command.Short))
				commands = append(commands, command)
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
	p.paragraph("Many commands have these flags in common. Each command lists the ones that it takes.")
	p.flags(p.shared)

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

	for _, command := range commands {
		p.command(command, "##")
	}
	return p.text()
}

func (p *referencePage) command(command *cobra.Command, heading string) {
	p.line("%s %s\n", heading, command.CommandPath())
	p.paragraph(markdown(command.Short) + ".")
	if command.HasAvailableSubCommands() {
		p.code(command.CommandPath() + " COMMAND [flags]")
	} else if takesArguments(command) {
		p.code(command.UseLine())
	}
	// Indented lines are a block of their own, even without blank lines around them.
	long := regexp.MustCompile(`(?m)(^  .*\n?)+`).ReplaceAllString(command.Long, "\n$0\n")
	for _, block := range regexp.MustCompile(`\n\n+`).Split(strings.Trim(long, "\n"), -1) {
		if strings.HasPrefix(block, "  ") {
			p.code(unindent(block))
		} else if block != "" {
			p.paragraph(markdown(block))
		}
	}
	p.commandFlags(command)
	if command.HasExample() {
		p.line("Examples:\n")
		p.code(unindent(command.Example))
	}
	for _, below := range documented(command) {
		p.command(below, heading+"#")
	}
}

// takesArguments reports whether a command's usage line says more than its heading.
func takesArguments(command *cobra.Command) bool {
	return strings.TrimSuffix(command.UseLine(), " [flags]") != command.CommandPath()
}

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

// isShared compares more than the name, because the --profile of join, for example, has another meaning.
func (p *referencePage) isShared(f *pflag.Flag) bool {
	return slices.ContainsFunc(p.shared, func(s *pflag.Flag) bool {
		return s.Name == f.Name && s.Usage == f.Usage && s.DefValue == f.DefValue
	})
}

// commandFlags describes a command's own flags, and only names the shared ones.
func (p *referencePage) commandFlags(command *cobra.Command) {
	var own []*pflag.Flag
	var shared []string
	command.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		if p.isShared(f) {
			shared = append(shared, "`--"+f.Name+"`")
			return
		}
		own = append(own, f)
	})
	p.flags(own)
	if len(shared) > 0 {
		p.paragraph("[Shared flags](#shared-flags): " + strings.Join(shared, ", "))
	}
}

func (p *referencePage) flags(flags []*pflag.Flag) {
	if len(flags) == 0 {
		return
	}
	p.line("| flag | default | meaning |\n|---|---|---|")
	for _, f := range flags {
		p.flag(f)
	}
	p.line("")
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
	cell := strings.NewReplacer("|", `\|`).Replace
	p.line("| `%s` | %s | %s |", cell(name), byDefault, cell(markdown(meaning)))
}

// placeholder writes pflag's type names as the help texts write their own placeholders.
func placeholder(value string) string {
	return cmp.Or(map[string]string{"word": "WORD", "string": "TEXT", "int": "N", "duration": "DURATION"}[value], value)
}

func unindent(text string) string { return regexp.MustCompile(`(?m)^  `).ReplaceAllString(text, "") }
