package problem

// joinAndRecover is the second half of a migration by snapshot.
const joinAndRecover = "[chosen] then run `agent join --profile FILE` on every board, with `tls: true` in the " +
	"profile\nthen run `agent recover --from FILE` with the snapshot on one board\nkeys, revisions, leases, " +
	"users and roles are preserved"

// Why a member is not adopted, given back or ejected.
var (
	AdoptByMigration = cause("adopt/migrate",
		"migrate with a snapshot instead: stop the clients, save a snapshot with etcdctl, and stop and disable the "+
			"old etcd servers\n"+joinAndRecover)
	AdoptWithLogin = cause("adopt/login",
		"migrate with a snapshot instead: stop the clients, and run `etcdctl --endpoints {URL} --user root snapshot "+
			"save FILE` while the old etcd servers run\nthen stop and disable those servers\n"+joinAndRecover+
			"\nauthentication stays on. Each client then needs https, and a certificate from `agent cert issue NAME "+
			"--out DIR` under the name of its etcd user")
	AdoptMoreVoters = cause("adopt/voters",
		"set `voters: {NUMBER}` in the profile, and set `boards` to at least that number\nyou can reduce the number "+
			"of voters later")
	AdoptMemberSilent = cause("adopt/silent",
		"[if] start that member, or remove it from the cluster with `etcdctl member remove {MEMBER}`\n[if mention] "+
			"if `agent adopt` was interrupted on that member's board, run it there again first")
	AdoptOldKeys = cause("adopt/v2-keys",
		"first migrate the v2 keys to the v3 API: run `etcdctl migrate --data-dir DIR` from etcd 3.4 or older on "+
			"each stopped member. Then turn off --enable-v2")
	AdoptWithoutTLS = cause("adopt/http",
		"set `tls: false` under `etcd:` in the profile\n[if] once all boards are adopted, change it to true")
	AdoptLearner     = cause("adopt/learner", "promote or remove the learner first, with etcdctl, then run the command again")
	AdoptAlarm       = cause("adopt/alarm", "fix that problem first\nrun `etcdctl alarm list` for details")
	AdoptOldEtcd     = cause("adopt/old-etcd", "upgrade that member to etcd 3.4 or later first")
	AdoptNewEtcd     = cause("adopt/new-etcd", "install a newer version of Muster")
	AdoptDataDiffers = cause("adopt/data-differs",
		"compare the members with `etcdctl endpoint hashkv --cluster`\n[discard] remove the member that has the "+
			"wrong data, and add it again")
	AdoptRaiseLimit = cause("adopt/limit", "set `{KEY}: {VALUE}` under `etcd:` in every board's profile")
	AdoptShrink     = cause("adopt/shrink",
		"shrink the database with `etcdctl compact REVISION`\nthen run `etcdctl defrag --cluster`")
	AdoptWithTLS = cause("adopt/tls",
		"set `tls: true` under `etcd:` in the profile, and issue certificates to the clients")
	AdoptOpenly = cause("adopt/open", "[if] if you do want to expose the keys at that address, first configure the "+
		"existing etcd server to listen on {URL}")
	AdoptPinAddress = cause("adopt/address",
		"add `MUSTER_ADDRESS={ADDRESS}` to /etc/default/muster to keep using that address")
	AdoptPinNetwork = cause("adopt/network",
		"set `cidr: {NETWORK}` as the only key under `network:` in the profile to keep using {ADDRESS}")
	AdoptListChanged = cause("adopt/list-changed", "[if] if the cluster's membership has just changed, run the "+
		"command again")
	SeeCluster     = cause("see/cluster", `run "agent status" to see the board's current cluster`)
	AdoptWhichData = cause("adopt/data-dir", "specify etcd's data directory with --data-dir")
	AdoptDataInUse = cause("adopt/in-use", "stop that program, make sure that it does not restart, and run the "+
		"same command again")
	AdoptContainer = cause("adopt/container",
		"stop that etcd server, make sure that it does not restart, and specify its data directory with --data-dir")
	AdoptListUnreadable = cause("adopt/list-unreadable",
		"[discard] remove this member and add it again with etcdctl, then adopt the cluster")
	AdoptUnfinished = cause("adopt/unfinished", "[if] to finish that adoption, run the command without --data-dir. To "+
		"undo it, run `{UNDO}`")
	AdoptNoRoom = cause("adopt/no-room", "free up space on that disk\nthe old etcd server's data is kept until "+
		"you delete it")
	AdoptBadAddress = cause("adopt/bad-address", "correct that line, or remove it")
	AdoptNoAddress  = cause("adopt/no-address",
		"check the board's network cable and the DHCP server, or set network.cidr in the profile to the board's network")
	AdoptResume       = cause("adopt/resume", "run `{ADOPT}` to finish the adoption")
	AdoptOtherCluster = cause("adopt/other-cluster", "run `agent adopt --undo` to go back to the original etcd "+
		"server, whose data is in {DIR}")
	AdoptCertificate = cause("adopt/certificate", "run `agent env` to see the path of a client certificate")
	UndoTooLate      = cause("adopt/finish-others", "run `{ADOPT}` on the boards that are not adopted yet, to finish "+
		"the adoption instead")
	UndoImpossible = cause("adopt/finish",
		"run `{ADOPT}` to finish the adoption\n[if] if this member's data cannot be repaired, run `agent etcdctl "+
			"member remove {MEMBER}` on another board\n[if] then repeat the command with --undo, and run `agent join "+
			"--profile FILE`")
	EjectInstead = cause("adopt/finished", "[if] to hand an adopted member back to a standalone etcd, run `agent "+
		"eject`")
	NothingChanged = cause("order/nothing-changed", "nothing was changed")
	EjectStandby   = cause("eject/standby", `[if] to remove a standby from the fleet, run "agent leave"`)
	EjectNoVoter   = cause("eject/no-voter",
		"wait until \"agent status\" shows the board as a voter, then run the command again\n[or if] or, to eject a "+
			"member that cannot start, stop the agent and run the command again")
	EjectRotating = cause("eject/rotating", `run "agent rotate --finish" first, then repeat the command`)
	EjectNoMember = cause("eject/no-member",
		"nothing was handed to standalone etcd and the board's data was not changed, but the agent is now stopped\n"+
			`[if] to start the agent again, run "agent join --profile FILE"`)
)
