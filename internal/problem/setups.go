package problem

import "slices"

const readProgress = "run `agent etcdctl get --prefix /cards/progress/` to see the setup's progress on every board"

// Problems that the setup of an application reports. Root's scripts detect them, and the agent only passes them on.
var (
	SetupStopped = warning(Kind{ID: "setup/stopped", Grade: Weak,
		Brief:   "the application's setup has stopped on {BOARD}",
		Meaning: "the [application's setup](../recipes/postgresql.md) cannot continue on this board. The warning says why, and what to do",
		Remedy:  readProgress})
	SetupFailing = warning(Kind{ID: "setup/failing", Grade: Weak,
		Brief:   "the application's setup keeps failing on {BOARD}",
		Meaning: "a step of the [application's setup](../recipes/postgresql.md) keeps failing. The warning has the last error",
		Remedy:  readProgress + "\nfix the cause of the error. The board retries automatically"})
	SetupEdited = warning(Kind{ID: "setup/edited", Grade: Weak,
		Brief:   "scripts that were edited on {BOARD} no longer run",
		Meaning: "the PostgreSQL service has replaced scripts or units that were edited on this board. Each is kept as FILE.edited",
		Remedy: "[here] move each FILE.edited to another folder, or delete it\n" +
			"then run `systemctl start muster-setup`"})
)

// OfApplication reports whether the warning with that ID concerns only an application, and says nothing about etcd.
func OfApplication(id string) bool {
	return slices.Contains([]string{ApplicationDown.ID, ApplicationFailing.ID, SetupStopped.ID, SetupFailing.ID,
		SetupEdited.ID}, id) || OfPostgreSQL(id)
}
