package statedir

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"muster/bootstrap/founding"
	"muster/internal/wholefile"
)

// FuzzStateFile looks for bytes that a reader of the state directory panics of, or that it reads as something that
// would not be read again.
func FuzzStateFile(f *testing.F) {
	for _, file := range stateFiles() {
		text, err := wholefile.Seal(file.holds, nil)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
		f.Add(bytes.Replace(text, []byte("sum"), []byte("sun"), 1))
	}
	f.Add([]byte(`[{"Member": "77", "Board": "b"}]`))
	f.Add([]byte(`{"format": 5, "writes": 30}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		for name, file := range stateFiles() {
			into := reflect.New(reflect.TypeOf(file.into).Elem())
			if err := wholefile.Unseal(text, into.Interface()); err != nil {
				if errors.Is(err, wholefile.ErrDamaged) == errors.Is(err, wholefile.ErrNewer) {
					t.Fatalf("%s: %v must say either that it is damaged or that it is newer", name, err)
				}
				continue
			}
			if r, ok := into.Interface().(*Founding); ok {
				// Whatever it holds, the machine takes it or refuses it.
				_, _ = founding.New(founding.Config{Terms: founding.Terms{Cluster: "lab", Generation: 1, Boards: 3,
					Voters: 3},
					Self: founding.Founder{Board: "a", Life: "a1"}, Record: r.Record,
					Token: func() string { return "0" }})
			}
			again, err := wholefile.Seal(into.Elem().Interface(), nil)
			if err != nil {
				t.Fatalf("%s: %q is read as %+v, which cannot be written: %v", name, text, into.Elem(), err)
			}
			if err := wholefile.Unseal(again, reflect.New(reflect.TypeOf(file.into).Elem()).Interface()); err != nil {
				t.Fatalf("%s: %q is read and written as %q, which cannot be read: %v", name, text, again, err)
			}
		}
	})
}
