# shellcheck shell=sh
# What build.sh and release.sh share; they source it at the top of the tree. DEB_VERSION, COMMIT and SOURCE_DATE_EPOCH
# override what git reports.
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
export CGO_ENABLED=0 GOFLAGS='-trimpath -buildvcs=false' GOAMD64=v1 GOARM64=v8.0 GOARM=6
build() { # GOARCH FILE
	# Go derives LC_UUID from the build ID, and macOS needs it to grant access to the local network (golang/go#68678).
	if [ "${GOOS:-}" = darwin ]; then buildid=; else buildid=-buildid=; fi
	# Without inlining, Muster's own code takes 0.3 MB less of a package. The code that serves clients keeps it.
	# The libraries for commands, YAML, mDNS and netlink serve no client either.
	GOARCH=$1 go build -gcflags=muster/...=-l -gcflags=muster/bootstrap/etcd/...= -gcflags=muster/agent/endpoint= \
		-gcflags=go.etcd.io/etcd/etcdctl/...=-l -gcflags=go.etcd.io/etcd/etcdutl/...=-l \
		-gcflags=github.com/olekukonko/...=-l -gcflags=github.com/spf13/cobra/...=-l -gcflags=github.com/cheggaaa/...=-l \
		-gcflags=gopkg.in/yaml.v3=-l -gcflags=go.yaml.in/...=-l -gcflags=github.com/miekg/dns=-l \
		-gcflags=github.com/vishvananda/...=-l \
		-ldflags "-s -w $buildid -X main.version=$DEB_VERSION -X main.commit=$COMMIT" -o "$2" ./cmd/agent
}
