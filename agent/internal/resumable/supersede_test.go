package resumable

import (
	"os"
	"testing"

	"muster/bootstrap"
)

func TestRestoreSupersedesAnEarlierOperation(t *testing.T) {
	const resumable, stopped, over = bootstrap.OperationResumable, bootstrap.OperationStopped, bootstrap.OperationOver
	for name, c := range map[string]struct {
		earlier                    string // its prefix is app/
		prefix, key                string // of the restore
		overwrites, present, older bool
		want                       bootstrap.OperationStage
	}{
		"the same prefix":            {earlier: "delete", prefix: "app/", key: "app/a", want: over},
		"a shorter prefix":           {earlier: "delete", prefix: "a", key: "app/a", want: over},
		"all keys":                   {earlier: "delete", key: "app/a", want: over},
		"a part of the keys":         {earlier: "delete", prefix: "app/a", key: "app/a", want: stopped},
		"other keys":                 {earlier: "delete", key: "apple", want: resumable},
		"a short key":                {earlier: "delete", key: "a", want: resumable},
		"no deleted key":             {earlier: "delete", key: "app/a", overwrites: true, present: true, want: resumable},
		"stored without a prefix":    {earlier: "delete", key: "b", older: true, want: stopped},
		"a restore is replaced":      {earlier: "restore", key: "app/a", overwrites: true, present: true, want: over},
		"only its missing keys":      {earlier: "restore", key: "app/a", want: resumable},
		"only a part of it":          {earlier: "restore", prefix: "app/a", key: "app/a", overwrites: true, want: resumable},
		"an operation without a key": {earlier: "access on", key: "app/a", overwrites: true, want: resumable},
	} {
		b := &board{dir: t.TempDir()}
		first := b.start("c").BeginAs("", c.earlier, "first", "app/")
		if err := os.WriteFile(first.Note(), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if o := &b.stored.Operations[0]; c.older {
			o.PrefixLength, o.PrefixDigest = 0, ""
		}
		restore := b.start("c").BeginAs("", bootstrap.CommandRestore, "second", c.prefix)
		restore.WatchEarlier(c.overwrites)
		restore.Changes([]byte(c.key), !c.present)
		restore.Supersede()
		if got := b.start("c").All()[0]; got.ID != first.ID() || got.Stage != c.want {
			t.Errorf("%s: %+v, want stage %d", name, got, c.want)
		}
	}
}

func TestDeletionSupersedesARestore(t *testing.T) {
	const runs, stopped, over = bootstrap.OperationRuns, bootstrap.OperationStopped, bootstrap.OperationOver
	for name, c := range map[string]struct {
		prefix, key           string // of the deletion; another board was restoring app/
		resumed, alive, older bool
		want                  bootstrap.OperationStage
	}{
		"the same prefix":         {prefix: "app/", key: "app/a", want: over},
		"all keys":                {key: "app/a", want: over},
		"a part of the keys":      {prefix: "app/a", key: "app/a", want: stopped},
		"some keys are spared":    {prefix: "app/", key: "app/a", resumed: true, want: stopped},
		"other keys":              {prefix: "a", key: "apple", want: runs},
		"the restore still runs":  {prefix: "app/a", key: "app/a", alive: true, want: runs},
		"stored without a prefix": {key: "b", older: true, want: stopped},
	} {
		b := &board{dir: t.TempDir()}
		b.start("c").BeginAs("", bootstrap.CommandRestore, "first", "app/")
		o := &b.stored.Operations[0]
		if o.Board = "0"; c.older { // this ID sorts first
			o.PrefixLength, o.PrefixDigest = 0, ""
		}
		tracker := b.start("c")
		deletion := tracker.BeginAs("", bootstrap.CommandDelete, "second", c.prefix)
		deletion.WatchRestores(!c.resumed, []bootstrap.Peer{{ID: "0", Alive: c.alive}})
		deletion.Deletes([]byte(c.key))
		if got := tracker.All()[0]; got.Board != "0" || got.Stage != c.want {
			t.Errorf("%s: %+v, want stage %d", name, got, c.want)
		}
	}
}
