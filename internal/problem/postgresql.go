package problem

import "strings"

// OfPostgreSQL reports whether the warning with that ID is about the database that Muster has set up.
func OfPostgreSQL(id string) bool { return strings.HasPrefix(id, "postgresql/") }

const seePostgreSQL = ": see [Health](../recipes/postgresql.md#health)"

// Problems of the PostgreSQL that Muster sets up. Every board derives all but the last from the boards' reports.
var (
	NoPrimary = warning(Kind{ID: "postgresql/primary", Grade: Broken, Scope: OfCluster,
		Brief:   "PostgreSQL has no primary",
		Meaning: "PostgreSQL has had no primary for longer than a failover takes" + seePostgreSQL,
		Remedy:  "[power] switch on the boards that are offline, or choose a primary as the warning says"})
	SwitchOnDatabase       = cause("postgresql/offline", "[power] switch on the boards that are offline")
	CompareOfflineDatabase = cause("postgresql/forget",
		"[power] switch on the boards that are offline, unless a recovery has told you to keep them off\n"+
			"[last-resort or] if they will never return, run `agent forget BOARD` for each. Commits that only they have are lost")
	ChoosePrimary = cause("postgresql/choose", "[last-resort risky] if no other board with the database will return, "+
		"promote the one with the newest data: `agent postgresql promote {BOARD}`. Commits that it lacks are lost")
	ChooseAnother = cause("postgresql/choose-another", "run `agent status`, which names the board with the newest data")
	HasPrimary    = cause("postgresql/has-primary", "run `agent status` to see whether that primary works. If its board was "+
		"lost just now, wait a minute, because Patroni may still promote a replica without any loss")
	DatabaseNeedsEtcd = cause("postgresql/no-etcd", "PostgreSQL cannot have a primary without etcd, so first fix what "+
		"`agent status` reports")
	NoSuchDatabase = cause("postgresql/none", "[if] if you run Patroni yourself, use its own tools, such as patronictl failover\n"+
		"[if or risky] if Muster has set it up and the boards still run 0.6.0, use `agent etcdctl put /cards/postgresql/promote BOARD`")
	PromotionPending = cause("postgresql/chosen", "the choice stays in force until there is a primary. "+
		"`agent etcdctl get --prefix /cards/postgresql/replicas/` shows what the board is waiting for")
	AwaitReports      = cause("postgresql/no-reports", "repeat the command in ten seconds")
	StartOverDatabase = cause("postgresql/lost", "[last-resort] if every copy of the database is lost, load your newest "+
		"dump with `agent postgresql load FILE`\n"+
		"[last-resort or] if you have no dump, let the boards create an empty database with `agent etcdctl del --prefix /service/main/`")
	StartPatroni = cause("postgresql/stopped", "[there] have {BOARDS} run `agent reboot`, which starts PostgreSQL again\n"+
		"[if or there] if that has to wait for an offline board, switch the board off and on instead")
	AwaitDatabase = cause("postgresql/working", "wait for the board to finish. "+
		"`agent etcdctl get --prefix /cards/postgresql/replicas/` shows what each replica is doing")

	SplitDatabase = warning(Kind{ID: "postgresql/split", Grade: Broken, Scope: OfCluster,
		Brief:   "a primary of PostgreSQL uses another etcd cluster",
		Meaning: "the fleet has two etcd clusters, and the other one has a primary of PostgreSQL" + seePostgreSQL,
		Remedy: "stop your clients, and save a dump of each primary\n" +
			"run `agent doctor`, and follow its fix for the two clusters. If both have a primary, the commits of the one " +
			"whose cluster you give up are lost"})
	WritesFail = warning(Kind{ID: "postgresql/writes", Grade: Broken, Scope: OfCluster,
		Brief:   "PostgreSQL does not take writes",
		Meaning: "a test write on PostgreSQL's primary has kept failing for longer than a failover takes" + seePostgreSQL,
		Remedy: "[repair] correct the cause that the error names\n" +
			"[or there] or move the primary, by having its board run `agent reboot`"})
	DatabaseFull = warning(Kind{ID: "postgresql/full", Grade: Broken, Scope: OfCluster,
		Brief:   "PostgreSQL refuses writes, because a disk is nearly full",
		Meaning: "PostgreSQL refuses ordinary writes, because the disk of one of its boards is [nearly full](../recipes/postgresql.md#full-disks)",
		Remedy: "[discard] drop or truncate a table that you can spare, and writes resume automatically: " +
			"psql 'service=main user=muster_repair dbname=postgres' -c 'DROP TABLE NAME'"})
	OneDiskFull = cause("postgresql/one-disk", "[space] other boards have room, so free space on that board, or switch "+
		"it off and give it a new SD card. Writes then resume automatically")
	SingleCopy = warning(Kind{ID: "postgresql/single", Grade: Broken, Scope: OfCluster,
		Brief:   "only one board has PostgreSQL's newest commits",
		Meaning: "no replica has confirmed PostgreSQL's commits for some minutes, so they are on one disk only" + seePostgreSQL,
		Remedy: "[power] switch on the other boards with PostgreSQL, and fix any that do not follow the primary\n" +
			"[if or] if they will never return, add a board, or run `agent forget BOARD` for each"})
	ReplicaIdle = warning(Kind{ID: "postgresql/replica", Grade: Weak, Scope: OfCluster,
		Brief:   "PostgreSQL does not follow the primary on some boards",
		Meaning: "an online board with PostgreSQL does not stream from the primary. The warning has its last error" + seePostgreSQL,
		Remedy: "[network] check that the board can reach the primary on TCP port 5432. If it can, it copies the " +
			"database again within a few minutes"})
	CorrectDatabaseSetup = cause("postgresql/setup", "[repair] correct what the error names. The service retries automatically")
	RoomForCopy          = cause("postgresql/no-room", "[space] make the database smaller, or free other space on that board\n"+
		"[or] or set that board up again on a larger SD card, with `agent card`")
	CopyCannotConnect = cause("postgresql/copy-connection",
		"[if network] if its last error is about a connection, check that it can reach the primary on TCP port 5432")
	RoomOnPrimary = cause("postgresql/after-full", "[space] make room as the other warning says. The board follows the "+
		"primary once that takes writes again")
	NewCardForReplica = cause("postgresql/new-card",
		"set that board up again on another SD card, with `agent card` and the same image as the primary")
	DatabaseSpace = warning(Kind{ID: "postgresql/space", Grade: Weak, Scope: OfCluster,
		Brief:   "the disk of PostgreSQL is running low",
		Meaning: "a board with PostgreSQL is [running out of disk space](../recipes/postgresql.md#full-disks)",
		Remedy: "[space] make the database smaller\n" +
			"[if or] if the status lists a synchronous replica, you can move the boards to larger SD cards, one at a time"})
	DatabasePassword = warning(Kind{ID: "postgresql/password", Grade: Weak, Scope: OfCluster,
		Brief:   "PostgreSQL's superuser does not have the password that the boards use",
		Meaning: "the password of the role postgres was changed in the database, but [not on the boards](../recipes/postgresql.md#updates-and-your-own-edits)",
		Remedy: "in psql, use \\password postgres to set it back to the one that " +
			"`agent etcdctl get /cards/postgresql/superuser` prints\n" +
			"[if or console] to keep your password, put it into /etc/patroni/config.yml on the primary"})

	LeaveWithOnlyCopy = cause("postgresql/only-copy", "[power] switch on the other boards with PostgreSQL, and wait "+
		"until `agent status` lists a synchronous replica")

	DumpOverdue = warning(Kind{ID: "postgresql/dump", Grade: Weak,
		Brief:   "{BOARD} has not saved a dump of PostgreSQL for more than two days",
		Meaning: "this board has not saved a [dump of PostgreSQL](../recipes/postgresql.md#backups) for more than two days",
		Remedy:  "run `agent etcdctl get --prefix /cards/postgresql/dumps/` to see every board's last attempt"})
)
