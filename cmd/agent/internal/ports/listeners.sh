# Prints "PROTOCOL ADDRESS:PORT PID NAME" for each socket that listens, with the kernel's hexadecimal address and port.
# It reads /proc, because ss may be missing. It needs root to find the processes, and prints PID 0 if there is none.
proc=${MUSTER_TEST_ROOT:-}/proc
# Muster's sockets are recognized by their account, because systemd holds one of them while the agent restarts.
own=$(id -u _muster 2>/dev/null)
find "$proc"/[0-9]*/fd -lname 'socket:*' -printf '%l %h\n' 2>/dev/null | awk -v proc="$proc" -v own="$own" '
	function list(table, protocol, state,   read, pid, name, file) {
		while ((read = getline <(proc "/net/" table)) > 0) {
			if ($4 != state || $8 == own) continue
			pid = holder["socket:[" $10 "]"] + 0
			name = ""
			file = proc "/" pid "/comm"
			getline name <file
			close(file)
			print protocol, $2, pid, name
		}
		return read == 0
	}
	# systemd keeps a copy of the sockets that it has opened for a service.
	!($1 in holder) || holder[$1] == 1 { n = split($0, path, "/"); holder[$1] = path[n - 1] }
	END {
		if (!list("tcp", "TCP", "0A") || !list("udp", "UDP", "07")) {
			print "cannot read " proc "/net"
			exit 1
		}
		# A kernel without IPv6 lacks these.
		list("tcp6", "TCP", "0A")
		list("udp6", "UDP", "07")
	}'
