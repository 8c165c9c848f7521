package snapshots

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

// TestRestore_ReusesItsPreview: only the confirmed request follows the plan of its check. Either way, what a client
// wrote while the owner decided stands and is reported.
func TestRestore_ReusesItsPreview(t *testing.T) {
	for _, c := range []struct {
		name            string
		between         func(*busyCluster, *control.Restoring)
		compact, reused bool
	}{
		{name: "confirmed", reused: true},
		{name: "confirmed after a compaction", compact: true, reused: true},
		{name: "another prefix", between: func(_ *busyCluster, o *control.Restoring) { o.Prefix = "k4" }},
		{name: "another cluster", between: func(b *busyCluster, _ *control.Restoring) { b.store.preview.cluster = "x" }},
		{name: "other work in the store", between: func(b *busyCluster, _ *control.Restoring) {
			if err := b.store.Tidy(b.t.Context()); err != nil {
				b.t.Fatal(err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			b := newBusyCluster(t)
			request, before := control.Restoring{From: b.snapshot, Check: true, Reuse: true}, b.keys()
			check, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: request})
			if err != nil {
				t.Fatal(err)
			}
			b.mustHold("checked", before)
			request.Check, request.Since, request.TellLeft = false, check.Revision, true
			if b.clientWrites(c.compact); c.between != nil {
				c.between(b, &request)
			}
			before = b.keys()
			var left []string
			compared := false
			done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: request,
				Tell: func(d control.Difference) error {
					if compared = compared || !d.Left; d.Left {
						left = append(left, string(d.Key))
					}
					return nil
				}})
			if err != nil || compared == c.reused || done.Changed != check.Changed || b.store.preview != nil {
				t.Fatalf("%+v, %v; compared again: %v", done, err, compared)
			}
			outside := func(key string) bool { return !strings.HasPrefix(key, request.Prefix) }
			want := maps.Clone(b.old)
			for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(b.old)) {
				if outside(key) || slices.Contains(clientKeys, key) {
					want[key] = before[key]
				}
			}
			b.mustHold("restored", want)
			if want := slices.DeleteFunc(slices.Clone(clientKeys), outside); !slices.Equal(left, want) {
				t.Errorf("reported as left alone: %q, want %q", left, want)
			}
			if _, err := b.store.Restore(t.Context(), b.to,
				RestoreJob{Request: control.Restoring{From: done.Saved}}); err != nil {
				t.Fatal(err)
			}
			b.mustHold("undone", before)
		})
	}
}
