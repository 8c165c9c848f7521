package containers

import (
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"muster/integration/boards"
	"muster/internal/testbuild"
)

const packageSourceAddress = boards.Switch + ":3142"

// fetchPackages downloads packages and their dependencies into a flat apt repository: $1 the repository,
// $2 the root file system that lacks them, $3 the archive and suite, then the packages.
const fetchPackages = `set -e
done=$1 root=$2 source=$3
shift 3
work=$(mktemp -d "$done.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial archives/partial none
echo "deb [signed-by=$root/usr/share/keyrings/debian-archive-keyring.gpg] $source main" >sources.list
apt() {
	apt-get --quiet=2 -o Dir::State="$work" -o Dir::Cache="$work" -o Dir::State::status="$root/var/lib/dpkg/status" \
		-o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts="$work/none" -o Debug::NoLocking=1 "$@"
}
apt update
apt install --download-only --no-install-recommends "$@"
(cd archives && apt-ftparchive packages . >Packages)
mv --no-target-directory archives "$done"
`

// packageSource is an apt repository on the lab's switch.
type packageSource struct {
	down atomic.Bool
}

func servePackages(t *testing.T, lab *boards.Lab, over debian, packages []string) *packageSource {
	t.Helper()
	boards.Require(t, map[string]string{"apt-ftparchive": "apt-utils"})
	dir := filepath.Join(cacheDir,
		fmt.Sprintf("packages-%s-%08x", over, crc32.ChecksumIEEE([]byte(strings.Join(packages, " ")))))
	root, err := rootfs(t.Context(), over)
	if err == nil {
		err = testbuild.Once(dir, func(to string) error {
			return sh(fetchPackages, append([]string{to, root, archive + " " + string(over.suite)}, packages...)...)
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	source, files := new(packageSource), http.FileServer(http.Dir(dir))
	server := &httptest.Server{Config: &http.Server{Handler: http.HandlerFunc(
		func(w http.ResponseWriter, r *http.Request) {
			if source.down.Load() {
				http.Error(w, "down", http.StatusForbidden)
				return
			}
			files.ServeHTTP(w, r)
		})}}
	if err := lab.AtSwitch(func() (err error) {
		server.Listener, err = net.Listen("tcp", packageSourceAddress)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	server.Start()
	t.Cleanup(server.Close)
	return source
}

// serveAtSwitch runs an HTTP server in the lab's network until the test ends.
func serveAtSwitch(t *testing.T, f *Fleet, address string, h http.Handler) {
	t.Helper()
	server := &httptest.Server{Config: &http.Server{Handler: h}}
	if err := f.lab.AtSwitch(func() (err error) {
		server.Listener, err = net.Listen("tcp", address)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	server.Start()
	t.Cleanup(server.Close)
}
