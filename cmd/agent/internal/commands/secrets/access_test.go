package secrets

import (
	"testing"

	"muster/agent/control"
)

func TestGrantWords_AreUnambiguous(t *testing.T) {
	for want, g := range map[string]control.Grant{
		`app/*`:     {Prefix: "app/"},
		`*`:         {},
		`app/**`:    {Prefix: "app/*"},
		`"app/*"`:   {Prefix: "app/*", End: "app/*\x00"},
		`"a b"*`:    {Prefix: "a b"},
		`"a..c"`:    {Prefix: "a..c", End: "a..c\x00"},
		`a.."\x00"`: {Prefix: "a", End: "\x00"},
		`"-"`:       {Prefix: "-", End: "-\x00"},
	} {
		g.Read = true
		if got, _ := grantText(control.User{Grants: []control.Grant{g}}); got != want {
			t.Errorf("%+v is shown as %s, want %s", g, got, want)
		}
	}
}
