package problem

const ownAddresses = "give each board an address of its own: look for a static one inside the DHCP server's range, " +
	"or one that was set twice"

// Addresses that are gone or shared.
var (
	AddressGone = warning(Kind{ID: "address/gone", Grade: Broken, Brief: "this board's address is gone",
		Meaning: "this board's address is gone and no other one reaches the fleet, or the route to its own subnet leads elsewhere"})
	// These two tell the warnings apart. The steps come from the reason why the address is gone.
	AddressLacking = cause("address/lacking", "")
	AddressAstray  = cause("address/astray", "")
	OffNetwork     = cause("address/off-network",
		"this board is off the network, and the others may still be working: {WHY}")

	AddressShared = warning(Kind{ID: "address/shared", Grade: Broken, Brief: "two boards have one address",
		Meaning: "two boards have the same address", Remedy: "their connections break at random\n" + ownAddresses})

	AddressGoneCheck = check(Kind{ID: "address/gone", Grade: Broken,
		Remedy: "[network] check its cable and the DHCP server; the fleet follows a new address by itself"})
	ShowAddresses = cause("address/show", "[there] on {BOARD}:  ip -brief address")

	AddressSharedCheck = check(Kind{ID: "address/shared", Grade: Broken, Remedy: ownAddresses})
	// Gossip takes seconds to miss a board whose address has passed on.
	PerhapsPassedOn = cause("address/perhaps-passed-on", "ask again in a minute: if {BOARD} is off or was re-flashed, "+
		"its address has only passed on").graded(Unknown)
	AddressPassedOn = cause("gone/address-passed-on", "if {BOARD} is on or is to return, it needs another address")
	ForgetFormer    = cause("gone/forget-former",
		"if it was re-flashed or is gone for good, `agent forget {BOARD}` drops the old name").graded(Weak)
	RemoveFormer = cause("gone/remove-former", "if it was re-flashed or is gone for good, "+
		"`agent etcdctl member remove {MEMBER}` frees its old seat now, without the wait for heal.replace_after")
)

// Reasons why a board has no address.
var (
	RenamedInterface = cause("address/renamed-interface",
		"set `network.interface: {NAME}` in every profile, or {SETTING}, which does not depend on the name")
	UnknownInterface = cause("address/unknown-interface", "set network.interface to one of them in every profile")
	MissingAdapter   = cause("address/adapter", "check the adapter, or the program that makes {NAME}")
	NoDriver         = cause("address/driver", "[network] check that the kernel has a driver for the network "+
		"interface")
	NoCable     = cause("address/cable", "[network] check the cable")
	NoCableOn   = cause("address/cable-of", "[network] check the cable of {NAME}")
	OutsideCIDR = cause("address/outside-cidr",
		"{SETTING} would fit; set it in every profile, or give the board an address inside {CIDR}")
	NoDefaultRoute = cause("address/no-route",
		"{SETTING} would fit; set it in every profile, or let the DHCP server name a router")
	DeadDefaultRoute = cause("address/dead-route",
		"[network] check the cable of {NAME}; or, if the fleet is on the other network, set {SETTING} in every "+
			"profile")
	OtherNetwork = cause("address/other-network",
		"[power network] check that the other boards are on, and that {NAME} is on their network and has their "+
			"DHCP server")
	AddressLost   = cause("address/lost", "[network] check the cable and the DHCP server")
	BarredAddress = cause("address/barred", AddressLost.Advice+
		"; if {ADDRESS} is this board's own address now, set `network.interface: {NAME}` in every profile")
	NoLease       = cause("address/no-lease", AddressLost.Advice+", or give the board a static address")
	LeaseEnded    = cause("address/lease-ended", "check the DHCP server or the router, or give the board a static address")
	OnlyLinkLocal = cause("address/link-local", "[network] check the DHCP server, or give the board a static "+
		"address; for a fleet that lives with such addresses set `network.cidr: 169.254.0.0/16` in every profile")
	Detour = cause("address/detour", "the likely cause is a VPN that has accepted a route to {SUBNET}, as Tailscale does "+
		"with --accept-routes\n[network] remove that route from {NAME}, or exclude the subnet from the VPN")
	AddressOfBoard   = cause("address/of-board", "give each board an address of its own")
	AddressOfMachine = cause("address/of-machine", "give each machine an address of its own")
)
