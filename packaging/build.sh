#!/bin/sh
# build.sh [ARCH…]: writes muster_VERSION_ARCH.deb and the folder card-ARCH for arm64, amd64 and armhf, or for those
# that are named, to dist or to MUSTER_DIST. Needs Go, xz, ar and the usual tools of a Linux system, nothing of
# Debian's. The same sources, Go and xz give the same bytes.
set -eu
if [ "$(uname -s)" != Linux ]; then
	echo "build.sh: the packages can be built only on Linux, with the GNU versions of ar and date." >&2
	echo "Use a release's archive for macOS, which includes them, or run this on a Linux machine." >&2
	exit 1
fi
cd "$(dirname "$0")/.."
. packaging/common.sh
packaging/need_go.sh

MAINTAINER='Muster maintainers <maintainers@example.com>'
export MAINTAINER

# nfpm's own xz, written in Go, leaves a package a quarter larger.
# lp=2 suits instructions of four bytes, and needs no filter that an older dpkg would lack.
compress() { # DIRECTORY with plain.deb, which becomes small.deb
	(
		cd "$1"
		ar x plain.deb
		# More than one thread and a fixed size of blocks: the bytes do not depend on this machine's processors.
		XZ_DEFAULTS='' XZ_OPT='' xz --lzma2=preset=6,lc=2,lp=2,dict=16MiB,nice=273 --threads=2 --block-size=64MiB data.tar
		ar rcD small.deb debian-binary control.tar.gz data.tar.xz
	)
}

for tool in xz ar; do
	command -v $tool >/dev/null || {
		echo "build.sh: $tool is not installed. On Debian, run: apt install xz-utils binutils" >&2
		exit 1
	}
done
out=${MUSTER_DIST:-dist}
mkdir -p dist "$out"
stage=$(mktemp -d dist/stage.XXXXXX)
trap 'rm -rf "$stage"' EXIT
trap 'exit 1' HUP INT TERM

# What the commands themselves know comes from an agent of this machine.
echo "Building the program for this computer. The first build takes several minutes." >&2
build "$(go env GOHOSTARCH)" "$stage/agent"
ETCD_VERSION=$("$stage/agent" version | sed -n 's/^etcd  *//p')
export ETCD_VERSION
mkdir "$stage/man"
"$stage/agent" man "$stage/man"
cp packaging/man/muster.yaml.5 "$stage/man"
gzip -9n "$stage"/man/*
ln -s agent "$stage/muster"
for name in agent muster; do
	for shell in bash zsh fish; do "$stage/$name" completion $shell >"$stage/$name.$shell"; done
done
for unit in muster.service muster-profile.service muster-hostname.service muster-quorum.service muster-quorum.target \
	muster-reboot.service muster-reboot.timer muster-upgrade.service muster-upgrade.path muster-mount.service \
	muster-action.service muster-action.path; do
	"$stage/agent" service print --bin /usr/bin/agent --unit "${unit%.service}" >"$stage/$unit"
done
# A secret that comes with a package would be no secret.
"$stage/agent" profile new --boards 4 --seed 10.0.0.211 |
	sed 's/^secret: .*/secret: "mst1-…" # "agent profile new" makes one for your fleet/' >"$stage/profile.yaml"
if grep -qE 'mst1-[A-Za-z0-9_-]' "$stage/profile.yaml"; then
	echo "build.sh: the sample profile contains a secret" >&2
	exit 1
fi
packaging/changelog.sh "$DEB_VERSION" "$MAINTAINER" | gzip -9n >"$stage/changelog.gz"

for arch in ${*:-arm64 amd64 armhf}; do
	echo "Building the package for $arch" >&2
	goarch=$arch NOTE=.
	if [ "$arch" = armhf ]; then
		goarch=arm
		NOTE=".
On 32-bit ARM this is experimental: etcd is not tested there by its makers."
	fi
	mkdir "$stage/$arch"
	build $goarch "$stage/$arch/agent"
	GOARCH=$goarch packaging/copyright.sh >"$stage/$arch/copyright"
	ARCH=$arch STAGE=$stage NOTE=$NOTE go tool -modfile=tools/nfpm.mod nfpm package \
		--config packaging/nfpm.yaml --packager deb --target "$stage/$arch/plain.deb" >/dev/null
	compress "$stage/$arch"
	mv "$stage/$arch/small.deb" "$out/muster_${DEB_VERSION}_$arch.deb"
	packaging/card.sh "$out/muster_${DEB_VERSION}_$arch.deb" "$out/card-$arch"
done
packaging/applications.sh "$out/applications"
ls -l "$out"/muster_"$DEB_VERSION"_*.deb
