# The functions that "agent install" calls in root's shell on a host. They use only those commands of the agent that
# 0.6.0 has, because a host gets the version that its fleet runs.
root=${MUSTER_TEST_ROOT:-}
agent=$root/usr/bin/agent # with its path, because /usr/local/bin may hold another one
profile=$root/etc/muster/profile.yaml
record=$root/var/lib/muster/board.json
kept=$root/var/lib/muster-upgrade
selection=$root/etc/muster-application
setup_done=$root/var/lib/muster-setup.done
export DEBIAN_FRONTEND=noninteractive PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
umask 022

# flag prints a fact without a value, if the command after its name succeeds.
flag() {
	name=$1
	shift
	if "$@" >/dev/null 2>&1; then echo "$name"; fi
}

# A server takes only flags. A word is a command, such as gateway.
runs_etcd() {
	for comm in $(grep -lsx etcd "$root"/proc/[0-9]*/comm); do
		case $(tr '\0' '\n' <"${comm%comm}cmdline" | sed -n 2p) in
		'' | -*) return 0 ;;
		esac
	done
	return 1
}

# This follows systemd.NoMemoryCgroup.
lacks_memory_cgroup() {
	case $(sed -n 's/^memory[[:space:]].*[[:space:]]//p' "$root/proc/cgroups") in
	0) return 0 ;;
	1) return 1 ;;
	esac
	groups=$root/sys/fs/cgroup
	[ -r "$groups/cgroup.controllers" ] && [ ! -e "$groups/cgroup.type" ] &&
		! grep -qw memory "$groups/cgroup.controllers"
}

# The secret stays on the host. The profile is read directly if the package has been removed.
secret_hash() {
	{ "$agent" profile show --full --out - || cat "$profile"; } |
		sed -n 's/^secret:.*\(mst1-[A-Za-z0-9_-]*\).*/\1/p' | grep . | sha256sum | cut -c 1-64
}

# first_of prints the first of these paths that exists.
first_of() {
	for path; do
		if [ -e "$path" ]; then echo "${path#"$root"}" && return; fi
	done
}

# application prints what Muster's setup has set up, or is to. SD cards up to 0.5.0 did not record its name, but they
# write their script at every boot.
application() {
	script=$root/run/muster-setup.sh
	if [ -s "$selection" ]; then
		grep -m 1 . "$selection" || echo unknown
	elif [ ! -e "$setup_done" ] && [ ! -e "$script" ]; then
		return
	elif grep -q /etc/rancher/k3s "$script" || [ -e "$root/etc/rancher/k3s/config.yaml.d/muster.yaml" ]; then
		echo k3s
	elif grep -q /etc/patroni "$script" || [ -n "$(own_database)" ]; then
		echo postgresql
	else
		echo unknown
	fi
}

# Debian's package of Patroni has dcs.yml before it is configured.
own_database() {
	first_of "$root"/var/lib/postgresql/*/*/PG_VERSION "$root"/var/lib/postgresql/*/PG_VERSION \
		"$root"/etc/postgresql/*/*/postgresql.conf "$root"/etc/patroni.y*ml "$root"/etc/patroni/config.y*ml \
		"$root"/etc/patroni/patroni.y*ml
}

own_k3s() {
	first_of "$root/var/lib/rancher/k3s/server" "$root"/etc/rancher/k3s/config.yaml* \
		"$root"/etc/systemd/system/k3s*.service "$root/usr/local/bin/k3s"
}

free_kib() { df -Pk "$@" | sed 1d | while read -r _ _ _ free _; do echo "$free"; done | sort -n | head -n 1; }

facts() {
	exec 2>/dev/null
	# Cloned cards share their machine ID and host keys, but not this.
	echo "boot $(cat "$root/proc/sys/kernel/random/boot_id")"
	echo "hostname $(uname -n)"
	echo "arch $(dpkg --print-architecture)"
	echo "package $(dpkg-query --show --showformat='${db:Status-Status} ${Version}' muster)"
	echo "free $(free_kib "$root/usr" "$root/var/lib")"
	[ ! -d "$root/run/systemd/system" ] || systemctl --version | head -n 1
	[ ! -e "$profile" ] || echo "secret $(secret_hash)"
	[ ! -e "$record" ] || echo "record $(tr -d '\n' <"$record")"
	flag writable test -w "$root/usr" -a -w "$root/etc" -a -w "$root/var/lib"
	flag own-unit test -f "$root/etc/systemd/system/muster.service"
	flag active systemctl is-active muster.service
	flag etcd runs_etcd
	flag no-memory-cgroup lacks_memory_cgroup
	echo "application $(application)"
	echo "database $(own_database)"
	echo "k3s $(own_k3s)"
	flag setup-begun setup_begun
}

setup_begun() {
	[ -e "$setup_done" ] || systemctl show --property=ActiveState --value muster-setup.service | grep '^activ'
}

# default_passwords prints the accounts that still have their image's password, and for which ssh accepts a password.
# The passwords are those of Armbian, DietPi, Ubuntu, and Raspberry Pi OS before 2022. Perl is essential in Debian, and
# its crypt knows every hash that the system does.
default_passwords() {
	users=$(perl -e '
		%known = (root => ["1234", "dietpi"], dietpi => ["dietpi"], ubuntu => ["ubuntu"], pi => ["raspberry"]);
		while (<STDIN>) {
			($user, $hash) = split /:/;
			print "$user\n" if $hash and grep { crypt($_, $hash) eq $hash } @{$known{$user}};
		}' <"$root/etc/shadow") || return
	for user in $users; do
		if openssh_takes_password "$user" || dropbear_takes_password "$user"; then echo "$user"; fi
	done
}

# The host's own addresses stand for its neighbours in a Match block. Settings that cannot be read count as a yes.
openssh_takes_password() {
	grep -qs '^sshd' "$root"/proc/[0-9]*/comm || systemctl --quiet is-active ssh.socket 2>/dev/null || return
	for from in '' $(hostname --all-ip-addresses 2>/dev/null); do
		sshd -T -C "user=$1${from:+,addr=$from}" 2>/dev/null | awk -v user="$1" '
			{ is[tolower($1)] = $2 }
			tolower($1) == "authenticationmethods" { needs_more = $0 !~ / (any|password|keyboard-interactive[:a-z]*)( |$)/ }
			END {
				asks = is["passwordauthentication"] != "no" || is["kbdinteractiveauthentication"] != "no" && is["usepam"] != "no"
				barred = user == "root" && "permitrootlogin" in is && is["permitrootlogin"] != "yes"
				exit !asks || barred || needs_more
			}' && return
	done
	return 1
}

# -s disables passwords, -g those of root, and -w all logins of root.
dropbear_takes_password() {
	if [ "$1" = root ]; then off=sgw; else off=s; fi
	for comm in $(grep -lsx dropbear "$root"/proc/[0-9]*/comm); do
		arguments=$(tr '\0' '\n' 2>/dev/null <"${comm%comm}cmdline") && [ -n "$arguments" ] || continue
		echo "$arguments" | grep -q "^-[BEFRagijkmsw]*[$off]" || return 0
	done
	return 1
}

# These print nothing if the agent is stopped or missing. Only --full has the whole URL of alert.ping.
status() { "$agent" status -o json 2>/dev/null || :; }
settings() { "$agent" profile show --full --out - 2>/dev/null | grep -v "^secret" || :; }

# receive VERSION HASH stores its input where "agent upgrade" looks for the version to roll back to.
receive() {
	umask 077
	part=$kept/install.$$.tmp
	mkdir -p "$kept" && rm -f "$kept"/install.*.tmp || return
	if cat >"$part" && [ "$(sha256sum <"$part" | cut -c 1-64)" = "$2" ]; then
		sync -f "$kept" && mv "$part" "$kept/muster_$1.deb" && sync -f "$kept"
		return
	fi
	rm -f "$part"
	echo "the copy of the package is incomplete or damaged"
	return 1
}

# install_package VERSION runs dpkg in its own session, because an interrupted dpkg would block apt.
install_package() {
	log=$kept/install.$$.tmp
	setsid --wait dpkg --force-confdef --force-confold --install "$kept/muster_$1.deb" >"$log" 2>&1
	code=$?
	said=$(cat "$log" && rm -f "$log")
	printf '%s\n' "$said"
	return $code
}

# join_fleet SIZE joins with the profile on its input, and prints only the warnings and errors. A profile that a dropped
# connection has cut short could still be valid. printf is part of the shell, so no process has the secret as argument.
join_fleet() {
	unset text
	text=$(cat && echo .)
	[ "${#text}" -gt "$1" ] || return
	said=$(printf %s "${text%.}" | "$agent" join --profile - --no-wait 2>&1 >/dev/null)
	code=$?
	printf '%s\n' "$said"
	return $code
}

start_service() { systemctl enable --now muster.service; }

# set_up NAME selects an application, unless the host has one, and starts its setup.
set_up() {
	if [ ! -s "$selection" ]; then
		echo "$1" >"$selection.new" && sync "$selection.new" && mv "$selection.new" "$selection" || return
	fi
	sync "${selection%/*}" && systemctl start --no-block muster-setup.service
}
