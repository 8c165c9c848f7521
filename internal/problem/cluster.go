package problem

// Each board that leaves lowers the number of voters, until the rest is a majority.
const chooseData = "[power] power on all voters\n[if] if there is still no majority with the same data, compare the " +
	"hashes from `agent etcdctl endpoint hashkv --cluster` and decide which data to keep\n[if] remove each " +
	"permanently lost voter with `agent etcdctl member remove ID`\n[if chosen] run `agent leave` on the boards whose " +
	"data you do not want, one at a time, always picking from the largest group of them with the same hash. Their " +
	"data is moved to the archive, and the alarm clears once a majority of the remaining voters agrees\n[if chosen rejoin] " +
	"add those boards back with `agent join --profile FILE`"

// Problems of the cluster's members and seats.
var (
	CorruptAlarm = warning(Kind{ID: "alarm/corrupt", Grade: Broken, Scope: OfCluster,
		Brief: "the cluster refuses all writes",
		Meaning: "the cluster refuses all writes, because the members' data is inconsistent: see " +
			"[Corruption](../operate/troubleshooting.md#corruption)",
		Remedy: "a member whose data differs from the majority is replaced automatically. If the alarm persists, " + chooseData})
	ChooseData = cause("corrupt/no-majority", chooseData)

	Downgrade = warning(Kind{ID: "downgrade", Grade: Broken, Scope: OfCluster,
		Brief:   "no board can join the cluster",
		Meaning: "after `etcdctl downgrade enable`, boards cannot join until you cancel the downgrade",
		Remedy: "[if] unless you are migrating to an older standalone etcd, run `agent etcdctl downgrade cancel`. " +
			"This does not change any keys"})
	MemberUnstarted = warning(Kind{ID: "member/unstarted", Grade: Broken, Scope: OfCluster,
		Brief:   "a voter has never started",
		Meaning: "a voter that was added with `etcdctl member add` has never started",
		Remedy:  "remove it with `agent etcdctl member remove {ID}`. Muster adds voters automatically when they are needed"})
	ChangeUnhealthy = warning(Kind{ID: "refused/unhealthy", Grade: Broken,
		Brief:   "etcd keeps refusing a membership change, because it considers the cluster unhealthy",
		Meaning: "for over a minute, etcd has refused to add or remove a member, because the leader is not connected to enough voters",
		Remedy: "check that all voters are on, and that each can reach the others on TCP port 2380. `agent doctor` tests " +
			"those paths. The agent retries automatically"})
	ChangeRefused = warning(Kind{ID: "refused/change", Grade: Broken,
		Brief:   "etcd keeps refusing a change to the cluster",
		Meaning: "for over a minute, etcd has refused a step of the agent for another reason, which the warning quotes",
		Remedy: "the agent retries automatically\n[if] if this persists although all voters are online, collect a bug report " +
			"with `agent report`"})
	Flapping = warning(Kind{ID: "flapping", Grade: Weak, Scope: OfCluster,
		Brief:   "a board keeps going offline",
		Meaning: "a board [keeps going offline](../operate/troubleshooting.md#a-board-keeps-dropping-out)",
		Remedy: "[there] check the board's power supply and network cable, and run `agent events` there to see what " +
			"happened. This warning clears {N} minutes after the last dropout"})
	VotesAnyway = warning(Kind{ID: "never-vote", Grade: Weak,
		Brief:   "{BOARD} is a voter although it is listed under never_vote",
		Meaning: "the profile lists this board under `never_vote`, but no standby can replace it as a voter",
		Remedy: "make sure that the fleet has three voters, a standby and the same profile on all boards. The board " +
			"is then replaced automatically. To keep it as a voter, remove the board from `never_vote`"})
)
