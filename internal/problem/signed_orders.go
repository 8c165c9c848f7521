package problem

const addOwnerKey = "[chosen] add the owner's public key to `owner_keys` in the profile, and run `agent join " +
	"--profile FILE` with it on each board"

// Why a signed order does not count.
var (
	OwnerKeyMissing  = cause("signed/no-key", addOwnerKey)
	SignedByStranger = cause("signed/other-key", "sign it with a key that is, or "+addOwnerKey)
	SignatureBad     = cause("signed/signature", "sign the order again")
	OrderTooNew      = cause("signed/newer-format", "sign it with the version that the boards run")
	NotAnOrder       = cause("signed/no-order", "`agent rollout sign` makes one")
	OrderForOthers   = cause("signed/other-cluster", "sign it with --cluster {CLUSTER}")

	RootLacksProfile  = cause("root/no-profile", "`agent join --profile FILE` puts the profile in place")
	ProfileNotRoots   = cause("root/profile-writable", "run `chown root {PATH}`\nthen run `chmod go-w {PATH}`")
	RootProfileFlawed = cause("root/profile-flawed", "`agent profile check {FILE}` says why")
)

// Why a board cannot follow a signed order.
var (
	TakesNoOrders = cause("signed/older-version", "[there] upgrade it with apt first, or see what `agent "+
		"status` says there")
	OrderLacksNew    = cause("signed/no-package", "sign it again with that package behind --new")
	OrderLacksOld    = cause("signed/no-way-back", "sign it again with that package behind --from")
	DowngradeByHand  = cause("signed/downgrade", "[there] run `agent upgrade FILE.deb` with the older package there")
	OrderNeedsRoom   = cause("signed/no-room", "make room on that disk")
	PackageNotStored = cause("signed/not-stored", "make room on this board's disk")
	PackageNotSent   = cause("signed/no-source",
		"switch on the board where the order was started, or sign and start it again")
	RootRefused = cause("signed/root-refused", "`agent rollout resume` then tries again")
	RootSilent  = cause("signed/root-silent",
		"`systemctl status muster-upgrade.path muster-upgrade` says why, and the agent keeps asking")
	OrderStands = cause("signed/stands", "the order stands, and they follow it when they can")
)
