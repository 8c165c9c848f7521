# shellcheck shell=sh
# What build.sh and release.sh share; they source it at the top of the tree. DEB_VERSION, COMMIT and SOURCE_DATE_EPOCH
# override what git reports, and RELEASE_GO the version of Go.
umask 022
export LC_ALL=C TZ=UTC
DEB_VERSION=${DEB_VERSION:-$(packaging/version.sh)}
COMMIT=${COMMIT:-$(packaging/version.sh commit)}
if [ -e .git ]; then
	SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
else
	# git archive gives every file the time of the commit.
	SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date -r cmd/agent/VERSION +%s)}
fi
export DEB_VERSION COMMIT SOURCE_DATE_EPOCH

# Whatever the builder's shell says, a package is built one way.
unset GOOS GOARCH GOEXPERIMENT
export GOTOOLCHAIN="${RELEASE_GO:-$(cat packaging/go-version)}"
export CGO_ENABLED=0 GOFLAGS='-trimpath -buildvcs=false' GOAMD64=v1 GOARM64=v8.0 GOARM=6
build() { # GOARCH FILE
	# Go derives LC_UUID from the build ID, and macOS needs it to grant access to the local network (golang/go#68678).
	if [ "${GOOS:-}" = darwin ]; then buildid=; else buildid=-buildid=; fi
	GOARCH=$1 go build -ldflags "-s -w $buildid -X main.version=$DEB_VERSION -X main.commit=$COMMIT" -o "$2" ./cmd/agent
}
