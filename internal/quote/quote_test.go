package quote

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

var awkward = []string{"", "/var/lib/muster", "two words", " edge ", "$(echo ran)", "`echo ran`", "$HOME", "it's",
	`say "hi"`, `back\slash\`, `\$`, "a;b&c|d", "*", "~", "a:~/b", "#x", "!x", "{a,b}", "100%",
	"Größe", "https://[::1]:2379"}

// shell returns what a script prints.
func shell(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.Command("sh", "-c", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func TestShell_IsReadAsOneWord(t *testing.T) {
	for _, s := range append([]string{"line\nbreak", "\x1b[2J", "\xff"}, awkward...) {
		if got := shell(t, "printf '<%s>' "+Shell(s)+" end"); got != "<"+s+"><end>" {
			t.Errorf("%q, written as %s, is read as %q", s, Shell(s), got)
		}
	}
}

func TestEnv_IsReadBackByAShellAndByParseEnv(t *testing.T) {
	file := filepath.Join(t.TempDir(), "env")
	for _, s := range awkward {
		value, err := Env(s)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("V="+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := shell(t, ". "+Shell(file)+`; printf %s "$V"`); got != s || ParseEnv(value) != s {
			t.Errorf("%q, written as %s: a shell reads %q, ParseEnv %q", s, value, got, ParseEnv(value))
		}
	}
	if value, _ := Env("/home/jörg/ca.pem"); value != "/home/jörg/ca.pem" {
		t.Errorf("a plain path is written as %s", value)
	}
	for _, s := range []string{"a\nB=c", "a\x00", "\x1b", "\xff"} {
		if value, err := Env(s); err == nil {
			t.Errorf("%q is written as %q", s, value)
		}
	}
}

func TestTextAndWord(t *testing.T) {
	for _, c := range []struct{ in, text, word string }{
		{"", "", `""`},
		{"app/größe", "app/größe", "app/größe"},
		{"two words", "two words", `"two words"`},
		{`a\n"`, `a\n"`, `"a\\n\""`},
		{"a\tb\r\n", `a\tb\r\n`, `"a\tb\r\n"`},
		{"\x1b[2J\x07\x7f", `\x1b[2J\a\x7f`, `"\x1b[2J\a\x7f"`},
		{"\u009b\u202e\xff", `\u009b\u202e\xff`, `"\u009b\u202e\xff"`},
	} {
		if text, word := Text(c.in), Word(c.in); text != c.text || Text(text) != text || word != c.word {
			t.Errorf("%q: text %s, word %s; want %s, %s", c.in, text, word, c.text, c.word)
		}
	}
}
