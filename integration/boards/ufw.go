package boards

// UfwDefaults is a shell script that gives its network namespace the firewall of `ufw enable`: the rules from ufw's
// package, and a policy that drops all other incoming packets. ufw itself would also write to the host's /etc.
const UfwDefaults = `for v in '' 6; do
	ip${v}tables -N ufw$v-logging-deny
	ip${v}tables-restore --noflush </usr/share/ufw/iptables/before$v.rules
	ip${v}tables -A INPUT -j ufw$v-before-input
	ip${v}tables -P INPUT DROP
done`
