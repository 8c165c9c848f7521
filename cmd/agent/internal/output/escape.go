package output

import (
	"reflect"

	"muster/internal/problem"
	"muster/internal/quote"
)

// Escaped returns a copy of an agent's answer in which every string is safe to show on a terminal. Names, paths and
// messages in an answer come from owners, clients and other boards. Functions that lay out text for people call it
// first, so that a field added later is covered too; JSON output does not.
func Escaped[T any](answer T) T {
	escapeStrings(reflect.ValueOf(&answer).Elem())
	return answer
}

// escapeStrings copies whatever v refers to before it changes that. Answers hold no maps or interfaces with text. The
// steps of remedies are escaped when they are worded.
func escapeStrings(v reflect.Value) {
	switch kind := v.Kind(); {
	case !v.CanSet(), v.Type() == reflect.TypeFor[problem.Steps]():
	case kind == reflect.String:
		v.SetString(quote.Text(v.String()))
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			escapeStrings(field)
		}
	case kind == reflect.Pointer && !v.IsNil():
		own := reflect.New(v.Type().Elem())
		own.Elem().Set(v.Elem())
		v.Set(own)
		escapeStrings(v.Elem())
	case kind == reflect.Slice && !v.IsNil():
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		for i := range v.Len() {
			escapeStrings(v.Index(i))
		}
	}
}
