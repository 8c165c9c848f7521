package problem

const seeApplications = ": see [Applications](../operate/monitoring.md#applications)"

// Problems of the applications that rollout.checks names. Muster only reports them.
var (
	ApplicationDown = warning(Kind{ID: "application/down", Grade: Broken, Scope: OfCluster,
		Brief:   "an application check fails on every board",
		Meaning: "a URL in `rollout.checks` does not respond successfully on any board" + seeApplications,
		Remedy: "check the application's log on one of the boards, and restart the application. Muster does not " +
			"restart applications"})
	NeverAnswered = cause("application/never-answered", "[if] if the application is still being set up, wait for it. "+
		"Otherwise start it, or correct its URL with `agent profile set rollout.checks=LIST`").graded(Weak)

	ApplicationFailing = warning(Kind{ID: "application/failing", Grade: Weak, Scope: OfCluster,
		Brief:   "an application check has started to fail on a board",
		Meaning: "a URL in `rollout.checks` fails on a board where it used to pass" + seeApplications,
		Remedy: "[if] check the application's log on that board, and restart the application. If you stopped it on " +
			"purpose, reset the check: run `agent profile set rollout.checks=LIST` without the URL, and then " +
			"again with it"})
)
