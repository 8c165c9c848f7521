package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"muster/bootstrap"
)

// hinted is a command that a text of the product names. A part that is computed reads %s.
type hinted struct{ command, file string }

// programs are recognized without quotes, and without arguments. Any other program needs both.
const programs = `agent|sudo|apt|apt-get|chmod|chown|df|dmesg|dpkg|etcdctl|hostnamectl|ip|iptables|journalctl|lsblk|` +
	`mount|nft|ping|ss|systemctl|timedatectl|ufw`

var (
	product    = regexp.MustCompile(`^(agent|bootstrap|cmd|discovery|internal|profiles|systemd)/`)
	notProduct = regexp.MustCompile(`^internal/testbuild/|^internal/problem/command|_test\.go$|` +
		`^(bootstrap/judge|agent/internal/sim|cmd/agent/internal/(clitest|agenttest))/`)
	formatVerb   = regexp.MustCompile(`%(\[\d\])?[.\d]*[sdfqv]|\{[A-Z_]+\}`) // or a remedy's placeholder
	quotedSpan   = regexp.MustCompile("`([^`]+)`|\"([^\"\n]+)\"")
	quotedForm   = regexp.MustCompile(`^(` + programs + `)$|^[a-z][a-z0-9-]* `)
	unquotedForm = regexp.MustCompile(`(?:^|:  |: )((?:` + programs + `) .*)$`)
	// noCommand matches prose that begins like a command, and what "agent install" runs by itself.
	noCommand = regexp.MustCompile(`^(agent (%s )?(started|ended|stopped)|agent  |apt or |dpkg (did|failed|has)|` +
		`mount (a|it|that) |ip %s|etcdctl (…|%s on|can )|certificate and |sudo -[nS] )`)
)

// hintedCommands finds the commands in all strings of the product, so that nobody has to list a new hint.
func hintedCommands(t *testing.T) []hinted {
	t.Helper()
	var all []hinted
	sources(t, func(path, text string) {
		if !product.MatchString(path) || notProduct.MatchString(path) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range stringsIn(file) {
			for _, command := range commandsIn(s) {
				all = append(all, hinted{command, path})
			}
		}
	})
	slices.SortFunc(all, func(a, b hinted) int {
		return cmp.Or(cmp.Compare(a.command, b.command), cmp.Compare(a.file, b.file))
	})
	return slices.Compact(all)
}

// stringsIn returns the string expressions below a node, each concatenation as one text.
func stringsIn(node ast.Node) (all []string) {
	var flatten func(ast.Expr) string
	flatten = func(e ast.Expr) string {
		if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			return flatten(sum.X) + flatten(sum.Y)
		}
		if literal, ok := e.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			return formatVerb.ReplaceAllLiteralString(text, "%s")
		}
		all = append(all, stringsIn(e)...)
		return "%s"
	}
	ast.Inspect(node, func(n ast.Node) bool {
		var e ast.Expr
		switch n := n.(type) {
		case *ast.Field, *ast.ImportSpec:
			return false
		case *ast.KeyValueExpr: // help and the manual are no hints
			key, ok := n.Key.(*ast.Ident)
			return !ok || !slices.Contains([]string{"Use", "Short", "Long", "Example", "WaitsFor", "Meaning"}, key.Name)
		case *ast.BasicLit:
			if n.Kind == token.STRING {
				e = n
			}
		case *ast.BinaryExpr:
			if n.Op == token.ADD {
				e = n
			}
		}
		if e != nil {
			text := flatten(e)
			all = append(all, text)
		}
		return e == nil
	})
	return all
}

func commandsIn(text string) (all []string) {
	for _, m := range quotedSpan.FindAllStringSubmatch(text, -1) {
		if span := m[1] + m[2]; quotedForm.MatchString(span) && !noCommand.MatchString(span) {
			all = append(all, span)
		}
	}
	if m := unquotedForm.FindStringSubmatch(text); m != nil && !noCommand.MatchString(m[1]) {
		all = append(all, m[1])
	}
	return all
}

// salvageCommands are put together from parts, in each of their forms.
func salvageCommands() (all []string) {
	for since := range int64(3) {
		var w bootstrap.LostWrites
		w.Archive, w.Since, w.Present = "ARCHIVE", since, since == 2
		list, restore, dismiss := w.SalvageCommands()
		all = append(all, list, restore, dismiss)
	}
	return all
}

// completed gives the whole commands where the source holds only a part, and none where a text merely names a command.
var completed = map[hinted][]string{
	{"agent restore ", "bootstrap/data_lost_writes.go"}:                           salvageCommands(),
	{"agent restore --missing ", "bootstrap/data_lost_writes.go"}:                 salvageCommands(),
	{"agent salvage %s%s", "bootstrap/data_lost_writes.go"}:                       salvageCommands(),
	{"agent adopt --profile %s --yes%s", "cmd/agent/internal/handover/adopt.go"}:  {"agent adopt --profile FILE --yes"},
	{"agent adopt --undo --yes%s", "cmd/agent/internal/handover/adopt.go"}:        {"agent adopt --undo --yes"},
	{"sudo agent adopt %s", "cmd/agent/internal/commands/start/adopt.go"}:         {"agent adopt --profile FILE"},
	{"sudo agent hostname %s", "cmd/agent/internal/commands/service/hostname.go"}: {"agent hostname NAME"},
	{"sudo agent hostname %s", "cmd/agent/internal/hostname/apply.go"}:            {"agent hostname NAME"},
	{"agent hostname", "cmd/agent/internal/hostname/apply.go"}:                    nil,
	{"sudo agent join %s", "cmd/agent/internal/commands/start/join.go"}:           {"agent join --profile FILE"},
	{"sudo agent service %s", "cmd/agent/internal/commands/service/service.go"}:   {"agent service start"},
	{"systemctl unmask %s", "internal/problem/refused_requests.go"}:               {"systemctl unmask muster"},
	{"agent adopt", "internal/problem/refused_adoptions.go"}:                      nil,
	{"agent adopt", "internal/problem/own_data.go"}:                               nil,
	{"agent adopt", "agent/adopt.go"}:                                             nil,
	{"agent forget", "agent/departures.go"}:                                       nil,
	{"agent join", "agent/internal/rollouts/settings.go"}:                         nil,
	{"agent cert issue", "agent/applications/issuer.go"}:                          nil,
	{"agent cert revoke", "cmd/agent/internal/commands/secrets/cert.go"}:          nil,
	{"agent etcdctl", "profiles/schema.go"}:                                       nil,
	{"agent join", "cmd/agent/internal/output/status.go"}:                         nil,
	{"agent join", "profiles/schema.go"}:                                          nil,
	{"agent profile apply", "cmd/agent/internal/demo/tour_rollouts.go"}:           nil,
	{"agent rollout sign", "internal/problem/refused_rollouts.go"}:                nil,
	{"agent rollout sign", "cmd/agent/internal/commands/change/rollout_start.go"}: nil,
	{"agent rollout sign", "internal/problem/signed_requests.go"}:                 nil,
	{"agent snapshot export", "internal/problem/backups.go"}:                      nil,
	{"agent upgrade", "cmd/agent/internal/rollouts/upgrade/dir.go"}:               nil,
	{"agent upgrade", "cmd/agent/internal/rollouts/upgrade/unit.go"}:              nil,
}

func TestHintsAreFound(t *testing.T) {
	const source = "package p\nvar a = \"run `agent \" + \"expel \" + name + \"`, or set `voters: 3`\" +\n" +
		"f(\"see \\\"newtool -x %[1]d\\\"\")\nvar b = on(x, \"ip -brief address\")\nvar c = \"`dmesg`, `boards`\""
	file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range stringsIn(file) {
		got = append(got, commandsIn(s)...)
	}
	if want := "newtool -x %s|agent expel %s|ip -brief address|dmesg"; strings.Join(got, "|") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
