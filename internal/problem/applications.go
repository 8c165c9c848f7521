package problem

const seeApplications = ": see [Applications](../operate/monitoring.md#applications)"

// Problems of the applications that rollout.checks names. Muster only reports them.
var (
	ApplicationDown = warning(Kind{ID: "application/down", Grade: Broken, Scope: OfCluster,
		Brief:   "an application answers on no board",
		Meaning: "a URL of `rollout.checks` answers on no board" + seeApplications,
		Remedy:  "read the application's log on a board, and start it again. Muster restarts no application"})
	NeverAnswered = cause("application/never-answered", "wait if the application is still being set up. Otherwise "+
		"start it, or correct `rollout.checks` with `agent profile apply FILE`").graded(Weak)

	ApplicationFailing = warning(Kind{ID: "application/failing", Grade: Weak, Scope: OfCluster,
		Brief:   "an application has stopped answering on a board",
		Meaning: "a URL of `rollout.checks` has answered on a board, and now fails there" + seeApplications,
		Remedy: "read the application's log there, and start it again. If it is to stay off there, take the URL out " +
			"of `rollout.checks` with `agent profile apply FILE`, and then add it again"})
)
