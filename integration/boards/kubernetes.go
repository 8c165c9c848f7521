package boards

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const kubernetesVersion = "1.34.3"

// KubeAPIServer returns the path on the host of conda-forge's kube-apiserver, which is linked statically. The first
// call on a machine fetches it.
func KubeAPIServer(t testing.TB) string {
	t.Helper()
	kept := "/var/cache/muster-tests/kube-apiserver-" + kubernetesVersion
	if _, err := os.Stat(kept); err == nil {
		return kept
	}
	RequireMicromamba(t)
	const fetch = `set -e
micromamba create -q -y -p "$1" -c conda-forge --no-deps "kubernetes-server=$2"
install -D "$1/bin/kube-apiserver" "$3.$$"
mv "$3.$$" "$3"`
	prefix := filepath.Join(t.TempDir(), "conda")
	if out, err := exec.Command("sh", "-c", fetch, "sh", prefix, kubernetesVersion, kept).CombinedOutput(); err != nil {
		t.Fatalf("fetch kube-apiserver: %v\n%s", err, out)
	}
	return kept
}
