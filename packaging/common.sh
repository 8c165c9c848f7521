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
	# The libraries in this list serve no client either. etcd's tracing is off.
	small=
	for library in go.etcd.io/etcd/etcdctl go.etcd.io/etcd/etcdutl github.com/olekukonko github.com/spf13 \
		github.com/cheggaaa github.com/russross github.com/cpuguy83 gopkg.in/yaml.v3 go.yaml.in sigs.k8s.io/yaml \
		github.com/miekg/dns github.com/vishvananda github.com/hashicorp/go-sockaddr github.com/kardianos \
		github.com/hashicorp/go-msgpack github.com/clipperhouse pault.ag text/template html/template archive \
		github.com/google/go-cmp github.com/prometheus/procfs go.opentelemetry.io/otel/sdk \
		go.opentelemetry.io/otel/exporters go.opentelemetry.io/proto go.opentelemetry.io/contrib go.opentelemetry.io/auto \
		go.etcd.io/etcd/server/v3/etcdserver/api/v2store go.etcd.io/etcd/server/v3/etcdserver/api/v3discovery \
		github.com/sirupsen github.com/prometheus/common github.com/hashicorp/mdns github.com/coreos golang.org/x/term \
		github.com/rs/zerolog go.etcd.io/etcd/client/v3 github.com/hashicorp/memberlist github.com/hashicorp/go-metrics \
		encoding/gob internal/profile runtime/pprof log/slog regexp/syntax golang.org/x/net/trace \
		google.golang.org/protobuf/types/descriptorpb google.golang.org/genproto/googleapis/api/annotations \
		github.com/grpc-ecosystem/grpc-gateway/v2/protoc-gen-openapiv2; do
		small="$small -gcflags=$library/...=-l"
	done
	# shellcheck disable=SC2086 # each word is a flag
	GOARCH=$1 go build -gcflags=muster/...=-l -gcflags=muster/bootstrap/etcd/...= -gcflags=muster/agent/endpoint= $small \
		-ldflags "-s -w $buildid -X main.version=$DEB_VERSION -X main.commit=$COMMIT" -o "$2" ./cmd/agent
}
