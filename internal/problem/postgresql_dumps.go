package problem

// Problems of PostgreSQL's dumps. Those that are overdue have the same warnings as etcd's snapshots.
var (
	DumpsFail = cause("dump/overdue", "save one now with `agent postgresql dump FILE`\n"+
		"run `agent etcdctl get --prefix /cards/postgresql/dumps/` to see why the daily ones fail. If the database is too "+
		"large for a dump on the SD cards, it needs backup.to or regular exports")
	DumpsNotCopied = cause("dump/copy", "save one now with `agent postgresql dump FILE`\n"+
		"check that the storage at backup.to is mounted on a board that has PostgreSQL")
	DumpCopyFails = cause("dump/medium", "correct the cause that the error names. If the storage is full, free up space "+
		"or use a larger one. The board retries automatically")
	DumpExportsExpected = cause("dump/export", "[if] if a timer or a script runs the exports, check it on the computer "+
		"where it runs\n[if or] if you exported by hand, or no longer want regular exports, run `agent postgresql dump --stop`")
	NoPostgreSQL = cause("dump/no-postgresql", "[if] if other boards have PostgreSQL, send the command to one of them\n"+
		"[if or] to set it up, see docs/recipes/postgresql.md")
)

// Problems of the load of a dump.
var (
	RecoverFirst = cause("load/no-cluster", "[last-resort] if all boards are new, restore etcd's keys and the rows "+
		"together with `agent recover --from FOLDER`\n[if or] otherwise, run `agent status` to see what the boards are waiting for")
	DatabaseInUse = cause("load/tables", "[if discard] to replace the database, save it with `agent postgresql dump FILE`, "+
		"drop your own databases and tables in psql, and then load the dump")
	DatabaseWithoutPrimary = cause("load/no-primary", "run `agent status` to see how that database gets a primary again")
	RowsOffline            = cause("load/offline", "[power] switch on the boards that are offline\n"+
		"[last-resort or] if they will never return, run `agent forget {BOARD}`, and repeat the command")
	DumpTooNew   = cause("load/version", "set the boards up with the same system as those that made the dump, or a newer one")
	LoadUnderWay = cause("load/running", "wait until `agent status` no longer says that a dump is being loaded")
	RepeatLoad   = cause("load/stopped", "[if] load the dump again with `agent postgresql load FILE`\n"+
		"[if or risky] to keep the incomplete database instead: psql 'service=main target_session_attrs=primary "+
		"options=-cdefault_transaction_read_only=off' -c 'ALTER ROLE ALL RESET ALL'")
)
