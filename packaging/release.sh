#!/bin/sh
# release.sh: writes all that an owner downloads to dist/release, or to MUSTER_DIST/release: packages, card folders,
# programs for Linux and macOS, and SHA256SUMS. LINUX and MACOS name the architectures; MACOS may be empty.
# It fails if vulncheck.sh objects to a program.
set -eu
cd "$(dirname "$0")/.."
. packaging/common.sh

linux=${LINUX:-arm64 amd64 armhf} macos=${MACOS-arm64 amd64}
dist=${MUSTER_DIST:-dist}
name=muster_$DEB_VERSION

mkdir -p "$dist"
# A build that fails leaves the release before as it was.
work=$(mktemp -d "$dist/stage.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
out=$work/release

archive() { # NAME DIRECTORY FOLDER…: packs these folders of DIRECTORY as NAME.tar.gz
	file=$out/$1.tar
	shift
	tar --create --file "$file" --format=ustar --sort=name --owner=0 --group=0 --numeric-owner \
		--mtime="@$SOURCE_DATE_EPOCH" --directory "$@"
	gzip -9n "$file"
}

archive_program() { # FOLDER in $work, with agent and copyright
	cp LICENSE "$work/$1"
	# A laptop prepares boards of any architecture, so each archive has all the packages.
	mkdir "$work/$1/packages"
	cp "$out"/*.deb "$work/$1/packages"
	archive "$1" "$work" "$1"
}

# shellcheck disable=SC2086
MUSTER_DIST=$out packaging/build.sh $linux >/dev/null
for arch in $linux; do
	archive "${name}_card_$arch" "$out" "card-$arch" applications
	# The very program that the package holds.
	folder=${name}_linux_$arch
	mkdir "$work/$folder"
	ar p "$out/${name}_$arch.deb" data.tar.xz |
		tar --extract --xz --directory "$work/$folder" --transform 's,.*/,,' \
			./usr/bin/agent ./usr/share/doc/muster/copyright
	archive_program "$folder"
done
for arch in $macos; do
	folder=${name}_macos_$arch
	mkdir "$work/$folder"
	(
		export GOOS=darwin
		build "$arch" "$work/$folder/agent"
		GOARCH=$arch packaging/copyright.sh >"$work/$folder/copyright"
	)
	archive_program "$folder"
done

packaging/vulncheck.sh "$work/${name}"_*/agent

(cd "$out" && sha256sum applications/*/* card-*/* muster_* >SHA256SUMS)
rm -rf "$dist/release"
mv "$out" "$dist/release"
ls -l "$dist/release"
