package problem

const addOwnerKey = "[chosen] add your public signing key (normally in ~/.config/muster/owner.pub) to `owner_keys` " +
	"in the profile, and run `agent join --profile FILE` with it on each board"

// Why a signed request does not count.
var (
	OwnerKeyMissing  = cause("signed/no-key", addOwnerKey)
	SignedByStranger = cause("signed/other-key", "[if] sign again with a key that is listed in `owner_keys`: pass "+
		"--key FILE to the command that signs. Or "+addOwnerKey)
	SignatureBad = cause("signed/signature", "sign and start the upgrade or reboot again")
	SignedTooNew = cause("signed/newer-format", "sign the upgrade or reboot using the same version of Muster "+
		"that the boards run")
	NotASignedRequest = cause("signed/no-order", "create a rollout file with `agent rollout sign`")
	SignedForOthers   = cause("signed/other-cluster", "repeat the rollout sign command with --cluster {CLUSTER}")

	RootLacksProfile  = cause("root/no-profile", "install the profile with `agent join --profile FILE`")
	ProfileNotRoots   = cause("root/profile-writable", "run `chown root {PATH}`\nthen run `chmod go-w {PATH}`")
	RootProfileFlawed = cause("root/profile-flawed", "run `agent profile check {FILE}` to see what is wrong")
)

// Why a board cannot follow a signed request.
var (
	SignedLacksNew = cause("signed/no-package", "start the upgrade again, and include the new package for that "+
		"architecture (with --new, if you sign a rollout file)")
	SignedLacksOld = cause("signed/no-way-back", "repeat the command that signed the upgrade (upgrade --all or "+
		"rollout sign), and pass that version's package with --from")
	DowngradeByHand = cause("signed/downgrade", "[if there] to downgrade, run `agent upgrade FILE.deb` with the older "+
		"package on that board")
	SignedNeedsRoom  = cause("signed/no-room", "free up space on that board's disk")
	PackageNotStored = cause("signed/not-stored", "free up space on the board's disk")
	PackageNotSent   = cause("signed/no-source",
		"power on the board that first received the package, or sign and start the upgrade again")
	RootRefused = cause("signed/root-refused", "fix that problem, then run `agent rollout resume` to try again")
	RootSilent  = cause("signed/root-silent",
		"run `systemctl status muster-upgrade.path muster-upgrade` to see why. The agent keeps retrying")
	SignedStands = cause("signed/stands", "the upgrade or reboot stays pending, and those boards will carry it out as "+
		"soon as they can")
)

// Why a signed command for one board is not carried out.
var (
	ActionOutdated = cause("action/outdated", "nothing was changed. Run the command again")
	ActionTooNew   = cause("action/newer-format", "use the same version of Muster on this computer as on the board")
	ActionBusy     = cause("action/busy", "wait until it has finished. `agent rollout` shows what a reboot is waiting for")
	ActionOffline  = cause("action/offline", "[power] switch that board on\n"+
		"[if] if it is permanently offline, run `agent forget {BOARD}`")
	ActionMayReboot = cause("action/may-reboot", "run `agent rollout` to see whether the reboot is still waiting\n"+
		"[if] to stop it, along with any other rollout, run `agent rollout cancel`")
	ActionAmbiguous    = cause("action/ambiguous", "give the board's address with --board")
	ActionUnknownBoard = cause("action/unknown-board", "run `agent status` to list the boards")
	ActionNameTaken    = cause("action/name-taken", "choose another name, or rename that board first\n"+
		"[if] if that board is permanently offline, free its name with `agent forget {BOARD}`")
	ActionNeedsService = cause("action/no-service", "log in to the board, and use the system's own command")
	ActionRootSilent   = cause("action/root-silent", "run `systemctl status muster-action.path muster-action` to see why")
)

// Why a board whose disk takes no writes refuses a command.
var (
	DiskStopsCommand = cause("disk/stops-command", "[space] free up space on that disk, or replace the SD card while the "+
		"other boards have a quorum without it\n[or if here] if the disk is read-only or has filled up with temporary "+
		"files, `agent reboot` may be enough")
	DiskStopsReboot = cause("disk/stops-reboot", "[space] free up space on that disk, or repair it\n[or power] or switch "+
		"on or add other boards, and run the command again once there are three healthy voters")
	DiskStopsRollout = cause("disk/stops-rollout", "[space] free up space on that board's disk, or repair it\n[or if "+
		"chosen] or, to reboot that board or any other one alone, run `agent reboot` for it")
)
