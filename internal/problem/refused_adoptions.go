package problem

// Why a member is not adopted, given back or ejected.
var (
	AdoptByMigration = cause("adopt/migrate",
		"stop the clients, save a snapshot with etcdctl, and stop and disable the old servers\n[chosen] then run "+
			"`agent join --profile FILE` on every board, with `tls: true` in the profile\nthen run `agent recover "+
			"--from FILE` with the snapshot on one\nkeys, revisions, leases, users and roles stay")
	AdoptNeedsNoLogin = cause("adopt/login",
		"run `etcdctl --endpoints {URL} --user root auth disable`\nusers, roles and passwords stay, and `agent "+
			"access on` enables it again once the adopted cluster speaks https\nuntil then everybody who reaches a "+
			"member can read and write all keys")
	AdoptMoreVoters = cause("adopt/voters",
		"write `voters: {NUMBER}` in the profile, and no less than that for `boards`\nseats can be given up later")
	AdoptMemberSilent = cause("adopt/silent",
		"start it, or remove it from the cluster with `etcdctl member remove {MEMBER}`\n[mention] if `agent adopt` "+
			"was interrupted on its board, run it there first")
	AdoptOldKeys = cause("adopt/v2-keys",
		"copy them to the present API first (`etcdctl migrate --data-dir DIR` of etcd 3.4 or older, on each stopped "+
			"member), then switch off --enable-v2")
	AdoptWithoutTLS = cause("adopt/http",
		"write `tls: false` under `etcd:` in the profile\nonce all boards are adopted, change it to true")
	AdoptLearner     = cause("adopt/learner", "promote it or remove it first")
	AdoptAlarm       = cause("adopt/alarm", "mend that first\n`etcdctl alarm list` tells more")
	AdoptOldEtcd     = cause("adopt/old-etcd", "upgrade it to 3.4 or later first")
	AdoptNewEtcd     = cause("adopt/new-etcd", "install a newer version of this agent")
	AdoptDataDiffers = cause("adopt/data-differs",
		"`etcdctl endpoint hashkv --cluster` shows it\n[discard] remove the member that is wrong and add it again")
	AdoptRaiseLimit = cause("adopt/limit", "write `{KEY}: {VALUE}` under `etcd:` in the profile, on every board")
	AdoptShrink     = cause("adopt/shrink",
		"make it smaller with `etcdctl compact REVISION`\nthen run `etcdctl defrag --cluster`")
	AdoptWithTLS = cause("adopt/tls",
		"write `tls: true` under `etcd:` in the profile, and give the clients certificates")
	AdoptOpenly     = cause("adopt/open", "to open the keys on purpose, first let the old server listen at {URL}")
	AdoptPinAddress = cause("adopt/address",
		"write `MUSTER_ADDRESS={ADDRESS}` into /etc/default/muster to stay at that address")
	AdoptPinNetwork = cause("adopt/network",
		"write `cidr: {NETWORK}` as the only key under `network:` in the profile to stay at {ADDRESS}")
	AdoptListChanged = cause("adopt/list-changed", "if members were changed just now, run the command again")
	SeeCluster       = cause("see/cluster", "\"agent status\" shows its cluster")
	AdoptWhichData   = cause("adopt/data-dir", "name its data directory with --data-dir")
	AdoptDataInUse   = cause("adopt/in-use", "stop it, keep it from starting again, and run the same command again")
	AdoptContainer   = cause("adopt/container",
		"stop it, keep it from starting again, and name its data with --data-dir")
	AdoptListUnreadable = cause("adopt/list-unreadable",
		"[discard] remove this member and add it again with etcdctl, then adopt the cluster")
	AdoptUnfinished = cause("adopt/unfinished", "leave --data-dir out to finish it, or run `{UNDO}`")
	AdoptNoRoom     = cause("adopt/no-room", "make room there\nthe old server's data stays until you delete it")
	AdoptBadAddress = cause("adopt/bad-address", "correct that line, or remove it")
	AdoptNoAddress  = cause("adopt/no-address",
		"check the board's cable and DHCP, or name its network with network.cidr in the profile")
	AdoptResume       = cause("adopt/resume", "run `{ADOPT}`")
	AdoptOtherCluster = cause("adopt/other-cluster", "`agent adopt --undo` goes back to the server in {DIR}")
	AdoptCertificate  = cause("adopt/certificate", "`agent env` names one")
	UndoTooLate       = cause("adopt/finish-others", "run `{ADOPT}` on the boards that are not adopted yet")
	UndoImpossible    = cause("adopt/finish",
		"run `{ADOPT}`\nif this member's data is beyond repair, run `agent etcdctl member remove {MEMBER}` on "+
			"another board\nthen --undo and `agent join --profile FILE` on this board")
	EjectInstead   = cause("adopt/finished", "`agent eject` leaves an adopted member to a stock etcd")
	NothingChanged = cause("order/nothing-changed", "nothing was changed")
	EjectStandby   = cause("eject/standby", "\"agent leave\" takes it out of the fleet")
	EjectNoVoter   = cause("eject/no-voter",
		"wait until \"agent status\" shows it as a voter\nto eject the data as it is, stop the agent first")
	EjectRotating = cause("eject/rotating", "run \"agent rotate --finish\" first")
	EjectNoMember = cause("eject/no-member",
		"its data was not touched\n\"agent join --profile FILE\" starts the agent again")
)
