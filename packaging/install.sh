#!/bin/sh
# install.sh PREFIX: puts the program into PREFIX/bin, and the boards' packages of the same version into
# PREFIX/share/muster/packages. It builds only what is missing or outdated, and also runs with the tools of macOS.
set -eu
cd "$(dirname "$0")/.."
umask 022

bin=$1/bin
packages=$1/share/muster/packages
dist=${MUSTER_DIST:-dist}

# A version with "+dirty" stays the same while the sources change, so the times must be compared too.
is_current() { # FILE
	test -f "$1" && test -z "$(find agent bootstrap cmd discovery internal packaging profiles systemd go.mod \
		-type f -newer "$1" ! -name '*_test.go' ! -name '*.md' ! -name '.*' ! -path '*/testdata/*')"
}

current_packages() {
	for package in "$dist/muster_${version}_"*.deb; do
		if is_current "$package"; then echo "$package"; fi
	done
}

can_build_packages() {
	test "$(uname -s)" = Linux && packaging/need_go.sh && command -v xz && command -v ar
} >/dev/null 2>&1

# After `make build; sudo make install`, nothing is compiled as root. Root may lack Go, and the user could no longer
# write to a dist that root has made.
may_build=yes
if ! is_current bin/agent; then
	"${MAKE:-make}" --no-print-directory build
elif [ -n "${SUDO_USER:-}" ] && [ "$(id -u)" = 0 ]; then
	may_build=
fi

# The program itself is asked, because a commit since its build changes the version of the tree. A program for another
# architecture cannot answer, and gets no packages.
about=$(bin/agent version -o json 2>/dev/null) || about=
field() { printf '%s\n' "$about" | sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p"; }
version=$(field version)

if [ -n "$version" ] && [ -z "$(current_packages)" ] && [ -n "$may_build" ] && can_build_packages; then
	DEB_VERSION=$version COMMIT=$(field commit) packaging/build.sh >/dev/null
fi

mkdir -p "$bin" "$packages"
install -m 0755 bin/agent "$bin/agent"
ln -sf agent "$bin/muster"
echo "Installed $bin/agent"

current_packages | while read -r package; do
	install -m 0644 "$package" "$packages"
	echo "Installed $packages/${package##*/}"
done
has_packages=
for package in "$packages"/muster_*.deb; do
	case ${package##*/} in
	"muster_${version}_"*) has_packages=yes ;;
	*) rm -f "$package" ;;
	esac
done
[ -z "$has_packages" ] || exit 0

{
	echo "The boards' packages were not installed, because $dist has none that match this program."
	echo "Only \"agent card\" and \"agent install\" need them."
	if [ "$(uname -s)" = Linux ]; then
		echo "To add them, run \"make build deb\", which needs Go, xz and ar. Then install again."
	else
		echo "They can be built only on Linux. Use a release's archive for macOS, which includes them. Or run"
		echo "\"make deb\" at the same commit on Linux, copy the .deb files into $dist, and install again."
	fi
} >&2
