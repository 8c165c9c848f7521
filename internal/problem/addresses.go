package problem

const ownAddresses = "give each board a unique IP address. Look for a static address that is inside the DHCP " +
	"server's range or was assigned twice"

// Addresses that are gone or shared.
var (
	AddressGone = warning(Kind{ID: "address/gone", Grade: Broken, Brief: "{BOARD} has lost its IP address",
		Meaning: "this board has lost its IP address and cannot reach the fleet from any other, or traffic to its " +
			"own subnet is routed elsewhere"})
	// These two tell the warnings apart. The steps come from the reason why the address is gone.
	AddressLacking = cause("address/lacking", "")
	AddressAstray  = cause("address/astray", "")
	OffNetwork     = cause("address/off-network",
		"the board is disconnected from the network, though the other boards may still be working: {WHY}")

	AddressShared = warning(Kind{ID: "address/shared", Grade: Broken, Witness: true,
		Brief:   "two boards have the same IP address",
		Meaning: "two boards have the same IP address", Remedy: "connections to these boards will fail at random\n" + ownAddresses})

	AddressGoneCheck = check(Kind{ID: "address/gone", Grade: Broken,
		Remedy: "[network] check the board's network cable and the DHCP server. If the board gets a new address, the " +
			"fleet picks it up automatically"})
	ShowAddresses = cause("address/show", "[there] on {BOARD}:  ip -brief address")

	AddressSharedCheck = check(Kind{ID: "address/shared", Grade: Broken, Remedy: ownAddresses})
	// Gossip takes seconds to miss a board whose address has passed on.
	PerhapsPassedOn = cause("address/perhaps-passed-on", "check again in a minute. If {BOARD} is powered off or was "+
		"re-flashed, its address was just reassigned and there is no conflict").graded(Unknown)
	AddressPassedOn = cause("gone/address-passed-on", "[if network] if {BOARD} is still running or will come back, "+
		"give it a different IP address")
	ForgetFormer = cause("gone/forget-former",
		"[if] if the board was re-flashed or is permanently lost, remove its old name from the fleet with `agent "+
			"forget {BOARD}`").graded(Weak)
	RemoveFormer = cause("gone/remove-former", "[if] if the board was re-flashed or is permanently lost, run `agent "+
		"etcdctl member remove {MEMBER}` to have it replaced now instead of after the delay set by "+
		"heal.replace_after in the profile")
)

// Reasons why a board has no address.
var (
	RenamedInterface = cause("address/renamed-interface",
		"set `network.interface: {NAME}` in every board's profile. Or set {SETTING}, which works whatever the "+
			"interface is called")
	UnknownInterface = cause("address/unknown-interface", "set network.interface to one of these interfaces in every "+
		"board's profile")
	MissingAdapter = cause("address/adapter", "check the network adapter, or the program that creates the interface {NAME}")
	NoDriver       = cause("address/driver", "[network] check that the kernel has a driver for the network "+
		"interface")
	NoCable     = cause("address/cable", "[network] check the network cable")
	NoCableOn   = cause("address/cable-of", "[network] check the network cable on {NAME}")
	OutsideCIDR = cause("address/outside-cidr",
		"set {SETTING} in every board's profile to use the address that the board has now, or give the board an "+
			"address in {CIDR}")
	NoDefaultRoute = cause("address/no-route",
		"set {SETTING} in every board's profile, or configure the DHCP server to provide a default gateway")
	DeadDefaultRoute = cause("address/dead-route",
		"[network] check the network cable on {NAME}. If the fleet is on the other network, set {SETTING} in every "+
			"board's profile instead")
	OtherNetwork = cause("address/other-network",
		"[power network] check that the other boards are powered on, and that {NAME} is on the same network and uses "+
			"the same DHCP server")
	AddressLost   = cause("address/lost", "[network] check the network cable and the DHCP server")
	BarredAddress = cause("address/barred", AddressLost.Advice+
		". If the board should use {ADDRESS} from now on, set `network.interface: {NAME}` in every board's profile")
	NoLease       = cause("address/no-lease", AddressLost.Advice+", or give the board a static address")
	LeaseEnded    = cause("address/lease-ended", "check the DHCP server or the router, or give the board a static address")
	OnlyLinkLocal = cause("address/link-local", "[network] check the DHCP server, or give the board a static "+
		"address. To run the fleet on link-local addresses, set `network.cidr: 169.254.0.0/16` in every board's profile")
	Detour = cause("address/detour", "the likely cause is a VPN that has accepted a route to {SUBNET}, as Tailscale does "+
		"with --accept-routes\n[network] remove that route from {NAME}, or exclude the subnet from the VPN")
	AddressOfBoard   = cause("address/of-board", "give each board a unique IP address")
	AddressOfMachine = cause("address/of-machine", "give each machine a unique IP address")
)
