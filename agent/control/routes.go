package control

import (
	"encoding/json"

	"muster/agent/postgresql/decision"
	"muster/internal/rollout"
	"muster/internal/signed"
)

// This file declares every route. A route may be open to laptops only if it does what one board can already do to the
// others through etcd, gossip or the fleet's settings, or if it needs the operator's signature as well.
//
// The routes that are not exported stream their data or take several steps. Each has its own methods on Client and
// Server, in the file of its subject.

// Routes that report on the board and the fleet.
var (
	// GetStatus returns the complete status. [Client.Status] is short for it.
	GetStatus = Route[None, Status]{pattern: "GET /v1/status", who: everyone}
	// GetExplanation returns the reasons for the board's current decision.
	GetExplanation = Route[None, Explanation]{pattern: "GET /v1/explain", who: everyone}
	// GetEvents returns the board's events after the one with the given number, oldest first. With 0 it returns all.
	GetEvents = Route[uint64, []Event]{pattern: "GET /v1/events", params: eventParams, who: everyone}
	// GetReports collects a report from every board of the fleet, which can take a few seconds.
	GetReports = Route[None, Reports]{pattern: "GET /v1/reports", who: everyone}
	// Probe is like GetReports, but also makes every board probe its connections. It takes up to seven seconds.
	Probe = Route[None, Reports]{pattern: "GET /v1/reports", flag: "probe", who: everyone}
	// GetDirectory tells a machine outside the fleet where the boards are.
	GetDirectory = Route[None, Directory]{pattern: "GET " + DirectoryPath, who: visitors}
	// GetState returns the complete input of the current decision, which can be saved in bootstrap/testdata.
	GetState = Route[None, json.RawMessage]{pattern: "GET /v1/state", who: laptops}
	// GetAccess returns what a client on this board needs to connect to the cluster.
	GetAccess     = Route[None, Access]{pattern: "GET /v1/access", who: laptops}
	GetProfile    = Route[None, BoardProfile]{pattern: "GET /v1/profile", who: laptops}
	GetOperations = Route[None, Operations]{pattern: "GET /v1/orders", who: laptops}
	// GetDossier fetches the bug report of the online board with the given ID. It takes up to ten seconds.
	GetDossier = Route[string, Dossier]{pattern: "GET /v1/dossier", params: oneParam("board"), waits: true, who: laptops}
	GetLogs    = Route[LogQuery, LogPage]{pattern: "GET /v1/logs", params: logParams, waits: true, who: laptops}
)

// Routes that control one board's service or data. A laptop gets at them only with a signed action.
var (
	// Leave asks the board to leave the cluster gracefully. It is refused if the cluster would lose its quorum.
	Leave = Command{pattern: "POST /v1/leave", silent: true}
	// Yield asks a board that is blocked by its data to move that data to the archive.
	Yield = Command{pattern: "POST /v1/yield", silent: true}
	// Claim asks the board to treat the data on its disk as its own, even if that was created on other hardware. It is
	// refused if another board is using the data, or if there is nothing to claim.
	Claim = Command{pattern: "POST /v1/claim", silent: true}
	// Join lets a board that has left the fleet take part again. It does nothing on any other board.
	Join = Command{pattern: "POST /v1/join", silent: true}
	// AnnounceEject has the agent tell the fleet that it is about to stop permanently.
	AnnounceEject = Command{pattern: "POST /v1/eject", silent: true}
	// Restart asks the agent to restart as soon as the cluster can do without this board for a moment.
	// [Board.AgentRun] in the status changes once it has restarted.
	Restart = Route[RestartRequest, None]{pattern: "POST /v1/restart", optional: true, silent: true}
	// DriveChange carries the requests with which `agent reboot` and `agent upgrade` drive the change on this board.
	DriveChange = Route[rollout.Request, rollout.Reply]{pattern: "POST /v1/rollout/request", limit: maxRollout, waits: true}

	// GetActionState returns the state of a board, whichever board is asked.
	GetActionState = Route[BoardRef, ActionState]{pattern: "GET /v1/action", params: boardParams, waits: true, who: laptops}
	// Act forwards a signed action to its board, and returns once that board has accepted it.
	Act = Route[ActionRequest, None]{pattern: "POST /v1/action", waits: true,
		who: laptops, verb: "signed command for one board"}
)

// Routes for rollouts.
var (
	// GetRollout returns the progress of the fleet's rollout. Unlike GetStatus, it does not query any etcd member.
	GetRollout  = Route[None, Rollout]{pattern: "GET /v1/rollout", who: everyone}
	GetEditions = Route[None, Editions]{pattern: "GET /v1/rollout/editions", who: laptops}
	// ApplySettings starts the rollout of a new settings revision, and returns its ID.
	ApplySettings = Route[EditionRequest, string]{pattern: "POST /v1/rollout/editions", limit: maxRollout, waits: true,
		who: laptops, verb: "settings"}
	// ResumeRollout releases the lock of a halted rollout, and returns sentences that describe what it did.
	ResumeRollout = Route[Resumption, []string]{pattern: "POST /v1/rollout/resume", limit: maxRollout, waits: true,
		who: laptops, verb: "rollout resume or cancel"}
	// ConfirmRollout saves a snapshot, and then allows the last member to upgrade to a new minor version of etcd.
	ConfirmRollout = Route[None, Snapshot]{pattern: "POST /v1/rollout/confirm", limit: maxRollout, waits: true,
		who: laptops, verb: "rollout confirm"}
	// CheckSigned asks whether the board would start a signed upgrade or reboot, and returns the key that signed it.
	CheckSigned = Route[signed.Envelope, string]{pattern: "POST /v1/rollout/check", limit: maxRollout, waits: true,
		who: laptops}
	startSigned = route{pattern: "POST /v1/rollout/start", waits: true, who: laptops, verb: "rollout start", upload: true}
)

// Routes for the certificates and etcd users of applications. A fleet without TLS refuses the changes.
var (
	// GetCertificates lists the certificates that any board has issued to applications.
	GetCertificates = Route[None, []Certificate]{pattern: "GET /v1/certificates", who: laptops}
	// IssueCertificate also creates the application's etcd user.
	IssueCertificate = Route[Application, Issued]{pattern: "POST /v1/certificates", waits: true,
		who: laptops, verb: "cert issue"}
	// RevokeCertificates makes all boards reject the certificates of the named application, and removes its etcd user.
	RevokeCertificates = Route[string, Revoked]{pattern: "DELETE /v1/certificates/{name}", params: byName, waits: true,
		who: laptops, verb: "cert revoke"}
	GetUsers      = Route[None, Users]{pattern: "GET /v1/users", waits: true, who: laptops}
	TurnAccessOn  = Route[None, Switched]{pattern: "PUT /v1/users/controlled", waits: true, who: laptops, verb: "access on"}
	TurnAccessOff = Route[None, Switched]{pattern: "DELETE /v1/users/controlled", waits: true, who: laptops, verb: "access off"}
)

// Routes that change the fleet's secret or its list of boards.
var (
	// Rotate starts a rotation to a secret that the board generates. It is refused if some board could not take part.
	Rotate = Command{pattern: "POST /v1/rotate", silent: true, who: laptops, verb: "rotate"}
	// FinishRotate retires the old secret as soon as all boards use the new one.
	FinishRotate = Command{pattern: "POST /v1/rotate/finish", silent: true, who: laptops, verb: "rotate --finish"}
	// StopRotate cancels a rotation. It is refused if boards already accept the new secret.
	StopRotate = Command{pattern: "POST /v1/rotate/stop", silent: true, who: laptops, verb: "rotate --stop"}
	// Expel is like Rotate, but the expelled boards do not receive the new secret.
	Expel = Route[Expulsion, Followers]{pattern: "POST /v1/expel", who: laptops, verb: "expel", checks: true}
	// Forget removes boards from the list on every board. It removes none if one may be online or still a member.
	Forget = Route[Forgetting, Forgotten]{pattern: "POST /v1/forget", who: laptops, verb: "forget"}

	getNextSecret = Route[None, nextSecret]{pattern: "GET /v1/secret", who: laptops}
	// These two are silent because an expulsion may already have ended the caller's right to receive a body.
	rotateTo = Route[nextSecret, None]{pattern: "POST /v1/secret/rotate", silent: true, who: laptops, verb: "rotate"}
	expelTo  = Route[nextSecret, None]{pattern: "POST /v1/secret/expel", silent: true, who: laptops, verb: "expel"}
)

// Routes for snapshots. A request of type string names one of the board's snapshots.
var (
	GetSnapshots = Route[None, Snapshots]{pattern: "GET /v1/snapshots", who: everyone}
	TakeSnapshot = Route[None, Snapshot]{pattern: "POST /v1/snapshots", waits: true, who: laptops, verb: "snapshot save"}
	// VerifySnapshot reads a snapshot again and checks it.
	VerifySnapshot = Route[string, Snapshot]{pattern: "POST /v1/snapshots/{name}/verify", params: byName, waits: true,
		who: laptops, verb: "snapshot verify"}
	// RehearseSnapshot is a test restore, which starts a temporary server from a snapshot.
	RehearseSnapshot = Route[string, Snapshot]{pattern: "POST /v1/snapshots/{name}/rehearse", params: byName, waits: true,
		who: laptops, verb: "snapshot rehearse"}
	// RemoveSnapshot is refused for the last reliable snapshot of its cluster on this board.
	RemoveSnapshot = Route[string, None]{pattern: "DELETE /v1/snapshots/{name}", params: byName, waits: true,
		who: laptops, verb: "snapshot rm"}
	// DiscardUpload is RemoveSnapshot for a file that the same command has uploaded. Only its event differs.
	DiscardUpload = Route[string, None]{pattern: "DELETE /v1/snapshots/{name}", flag: "uploaded", params: byName, waits: true,
		who: laptops, verb: "discard the uploaded file"}
	NoteExport = Route[Export, None]{pattern: "POST /v1/export", waits: true, who: laptops, verb: "snapshot export"}

	importSnapshot = route{pattern: "PUT /v1/snapshots", waits: true, who: laptops, verb: "snapshot upload", upload: true}
	holdSnapshot   = route{pattern: "PUT /v1/snapshots", flag: "held", waits: true,
		who: laptops, verb: "snapshot upload", upload: true}
	holdForRecovery = route{pattern: "PUT /v1/snapshots", flag: "recovery", waits: true,
		who: laptops, verb: "snapshot upload", upload: true}
	readSnapshot = route{pattern: "GET /v1/snapshots/{name}/file", waits: true, who: laptops, verb: "snapshot download"}
	prepareOffer = Route[offerRequest, None]{pattern: "POST /v1/offers", waits: true, who: laptops, verb: "snapshot download"}
	getOffer     = Route[string, *SnapshotOffer]{pattern: "GET /v1/offers/{name}", params: byName, waits: true, who: laptops}
)

// Routes that recover the cluster, or restore and delete keys.
var (
	// Recover asks the board with the newest data to create a new cluster from it. It is refused if the old cluster
	// works, or could still work again.
	Recover = Route[Recovery, RecoverySource]{pattern: "POST /v1/recover",
		who: laptops, verb: "recover", cancelVerb: "recover --cancel", checks: true}
	PrepareUpload = Route[Upload, UploadEffects]{pattern: "POST /v1/recover/upload", limit: maxHistory, waits: true,
		who: laptops, verb: "prepare the uploaded file", upload: true}
	// GetMoment is refused if the cluster's history does not have such a revision.
	GetMoment = Route[MomentQuery, Moment]{pattern: "GET /v1/history", params: momentParams, waits: true, who: laptops}
	// DismissLostWrites closes the report about the named archive entry on all boards. It does not change any data.
	DismissLostWrites = Route[string, None]{pattern: "POST /v1/lost-writes/dismiss", params: oneParam("archive"), silent: true,
		who: laptops, verb: "salvage --dismiss"}

	restore = Route[restoreRequest, restoreLine]{pattern: "POST /v1/restore", waits: true,
		who: laptops, verb: "restore", checks: true, goesOn: true}
	resumeRestore = Route[restoreRequest, restoreLine]{pattern: "POST /v1/restore/resume", waits: true,
		who: laptops, verb: "restore", checks: true, goesOn: true}
	deleteKeys = Route[Deleting, deleteLine]{pattern: "POST /v1/delete", waits: true,
		who: laptops, verb: "delete", checks: true, goesOn: true}

	// GetArchive and salvage are closed to laptops, because they read data that may never have belonged to the fleet.
	GetArchive = Route[None, []ArchiveEntry]{pattern: "GET /v1/archive"}
	salvage    = Route[Outside, restoreLine]{pattern: "POST /v1/salvage", waits: true}
)

// Routes for PostgreSQL. A dump or a load can take longer than a connection lasts, so it runs in the background, and
// every request about it is safe to repeat.
var (
	// StartDump begins a fresh dump under a random ID of the caller's.
	StartDump = Route[string, None]{pattern: "PUT /v1/postgresql/dumps/{name}", params: byName, waits: true,
		who: laptops, verb: "postgresql dump"}
	// GetDumpProgress waits briefly for the part. It fails if the dump has failed.
	GetDumpProgress = Route[DumpPart, DumpProgress]{pattern: "GET /v1/postgresql/dumps/{name}", params: dumpParams, waits: true,
		who: laptops}
	// EndDump frees the board's end of a dump. The board also does that by itself after a while.
	EndDump        = Route[string, None]{pattern: "DELETE /v1/postgresql/dumps/{name}", params: byName, cleanup: true, who: laptops}
	NoteDumpExport = Route[DumpExport, None]{pattern: "POST /v1/postgresql/export", waits: true,
		who: laptops, verb: "postgresql dump export"}
	// GetLoadState changes nothing. It is refused if the load would be refused.
	GetLoadState = Route[Loading, LoadState]{pattern: "GET /v1/postgresql/load/{name}", params: loadParams, waits: true,
		who: laptops}
	// StartLoad begins the load of an uploaded dump.
	StartLoad = Route[Loading, LoadState]{pattern: "POST /v1/postgresql/load", waits: true, who: laptops, verb: "postgresql load"}
	// ForgetLoad says that a command has seen the result of loading the dump with this checksum, so that the next
	// command starts anew.
	ForgetLoad = Route[string, None]{pattern: "DELETE /v1/postgresql/load/{name}", params: byName, waits: true, who: laptops}
	// Promote returns once the choice is stored. It is refused if there is a primary, or if the board cannot become one.
	Promote = Route[Promotion, decision.Choice]{pattern: "POST /v1/postgresql/promote", waits: true,
		who: laptops, verb: "postgresql promote", checks: true}
)

// Routes for a [Transfer], which a request names by its ID.
var (
	// ReleaseTransfer frees the board's end of a transfer. Its error can be ignored, because the board also does that by
	// itself.
	ReleaseTransfer = Route[string, None]{pattern: "DELETE /v1/transfers/{name}", params: byName, cleanup: true, who: laptops}

	beginUpload  = Route[Transfer, uploadProgress]{pattern: "POST /v1/transfers", waits: true, who: laptops, verb: "upload a file"}
	getUpload    = Route[string, uploadProgress]{pattern: "GET /v1/transfers/{name}", params: byName, waits: true, who: laptops}
	uploadFile   = route{pattern: "PUT /v1/transfers/{name}/file", waits: true, who: laptops, upload: true}
	downloadFile = route{pattern: "GET /v1/transfers/{name}/file", waits: true, who: laptops}
)
