package problem

import (
	"reflect"
	"slices"
	"testing"
)

func TestRemedy(t *testing.T) {
	of := func(advice string, values ...string) Remedy {
		return Hint(advice, values...)
	}
	for name, c := range map[string]struct {
		remedy Remedy
		want   []string
	}{
		"none":                  {of(""), nil},
		"by first occurrence":   {of("move {FILE} to {BOARD}, and read {FILE}", "f", "b"), []string{"move f to b, and read f"}},
		"without a value":       {of("check {BOARD}"), []string{"check BOARD"}},
		"an owner's text":       {of("{A} and {B}", "{B}\n%s $1", "b"), []string{"{B}\n%s $1 and b"}},
		"a profile's own brace": {of("set `hostname: lab-{id}`", "x"), []string{"set `hostname: lab-{id}`"}},
		"steps":                 {of("one\ntwo").Then(of("")).Then(of("three")), []string{"one", "two", "three"}},
	} {
		if got := c.remedy.Steps.Lines(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFound(t *testing.T) {
	kind := Kind{ID: "disk", Grade: Weak, template: parseTemplate("make room on {BOARD}")}
	grave := Cause{Code: "read-only", Grade: Broken, template: parseTemplate("read the log\nchange the card")}
	for _, c := range []struct {
		problem     Problem
		text, cause string
		grade       Grade
	}{
		{kind.Found("it is full", "a"), "it is full; make room on a", "", Weak},
		{kind.Found("it fails").Because(grave.Remedy()), "it fails; read the log; change the card", "read-only", Broken},
		{kind.Found("it is slow").Because((&Cause{Code: "busy"}).Remedy()), "it is slow", "busy", Weak},
	} {
		if p := c.problem; p.Text() != c.text || p.Remedy.Cause != c.cause || p.Grade != c.grade {
			t.Errorf("got %q, %q, %q; want %q, %q, %q", p.Text(), p.Remedy.Cause, p.Grade, c.text, c.cause, c.grade)
		}
	}
	if p := kind.Found("").Because(grave.Remedy()).On("a"); !reflect.DeepEqual(p, Problem{}) {
		t.Errorf("an empty fault became %+v", p)
	}
}
