package problem

import "slices"

const readProgress = "run `agent etcdctl get --prefix /cards/progress/` to see the setup's progress on every board"

// Problems that the setup of an application reports. Root's scripts detect them, and the agent only passes them on.
var (
	SetupStopped = warning(Kind{ID: "setup/stopped", Grade: Weak,
		Brief:   "the application's setup has stopped on this board",
		Meaning: "the [application's setup](../recipes/cards.md) cannot continue on this board. The warning says why, and what to do",
		Remedy:  readProgress})
	SetupFailing = warning(Kind{ID: "setup/failing", Grade: Weak,
		Brief:   "the application's setup keeps failing on this board",
		Meaning: "a step of the [application's setup](../recipes/cards.md) keeps failing. The warning has the last error",
		Remedy:  readProgress + "\nfix the cause of the error. The board retries automatically"})
	SetupEdited = warning(Kind{ID: "setup/edited", Grade: Weak,
		Brief:   "the application's setup did not update edited files on this board",
		Meaning: "the application's setup did not update files that were edited. Its own version is beside each, as FILE.new",
		Remedy: "[here] merge each FILE.new into its FILE, or move it over FILE. To keep your version, delete FILE.new\n" +
			"then run `systemctl start muster-setup`"})

	DumpOverdue = warning(Kind{ID: "postgresql/dump", Grade: Weak,
		Brief:   "this board has not saved a dump of PostgreSQL for more than two days",
		Meaning: "this board has not saved a [dump of PostgreSQL](../recipes/cards.md#backups) for more than two days",
		Remedy:  "run `agent etcdctl get --prefix /cards/postgresql/dumps/` to see every board's last attempt"})
	PrimaryWithheld = warning(Kind{ID: "postgresql/primary", Grade: Broken,
		Brief: "PostgreSQL has no primary until all boards have compared their data",
		Meaning: "etcd's data was restored or recovered, so PostgreSQL gets no primary until all boards have compared " +
			"their data. The warning names the boards that have not answered",
		Remedy: "[power] switch on the boards that have not answered\n" +
			"[if or] if they will never return, run `agent forget BOARD` for each. Commits that only they have are lost\n" +
			"[or risky] or choose a primary yourself (see \"If the primary is lost\" in docs/recipes/cards.md)"})
)

// OfApplication reports whether the warning with that ID concerns only an application, and says nothing about etcd.
func OfApplication(id string) bool {
	return slices.Contains([]string{ApplicationDown.ID, ApplicationFailing.ID, SetupStopped.ID, SetupFailing.ID,
		SetupEdited.ID, DumpOverdue.ID, PrimaryWithheld.ID}, id)
}
