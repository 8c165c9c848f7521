package problem

// Each board that leaves lowers the number of voters, until the rest is a majority.
const chooseData = "[power] switch on all voters\nif no majority agrees then, choose the data to keep (`agent " +
	"etcdctl endpoint hashkv --cluster` shows the sides)\nremove each voter that is gone for good with `agent " +
	"etcdctl member remove ID`\n[chosen] run `agent leave` on the boards with other data, one at a time and " +
	"always from the largest such side; their data is archived, and the alarm is cleared once a majority of " +
	"the rest agrees\n[chosen] `agent join --profile FILE` brings them back"

// Problems of the cluster's members and seats.
var (
	CorruptAlarm = warning(Kind{ID: "alarm/corrupt", Grade: Broken, Scope: OfCluster,
		Brief: "the cluster refuses all writes",
		Meaning: "the cluster refuses all writes, because a member has other data: see " +
			"[Corruption](../operate/troubleshooting.md#corruption)",
		Remedy: "a member that differs from a majority is replaced automatically; if the alarm lasts, " + chooseData})
	ChooseData = cause("corrupt/no-majority", chooseData)

	Downgrade = warning(Kind{ID: "downgrade", Grade: Broken, Scope: OfCluster,
		Brief:   "no board can join the cluster",
		Meaning: "after `etcdctl downgrade enable`, no board can join until you cancel it",
		Remedy:  "unless you are moving to an older stock etcd, run `agent etcdctl downgrade cancel`, which changes no key"})
	MemberUnstarted = warning(Kind{ID: "member/unstarted", Grade: Broken, Scope: OfCluster,
		Brief:   "a voter has never started",
		Meaning: "a voter from `etcdctl member add` has never started",
		Remedy:  "run `agent etcdctl member remove {ID}`: boards take free seats by themselves"})
	Flapping = warning(Kind{ID: "flapping", Grade: Weak, Scope: OfCluster,
		Brief:   "a board keeps dropping out",
		Meaning: "a board [keeps dropping out](../operate/troubleshooting.md#a-board-keeps-dropping-out)",
		Remedy: "[there] check the power supply and network cable, and read `agent events` there. This warning " +
			"ends {N} minutes after the last dropout"})
	VotesAnyway = warning(Kind{ID: "never-vote", Grade: Weak,
		Brief:   "this board is a voter despite its profile",
		Meaning: "the profile names this board under `never_vote`, but no standby can take its seat",
		Remedy:  "provide three voters, a standby and one profile, or take this board off the list"})
)
