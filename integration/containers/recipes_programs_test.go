package containers

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"muster/integration/boards"
	"muster/internal/testbuild"
)

// putPrograms puts on the boards what the selected recipes leave to their reader: the programs in the texts, those that
// Debian does not have, and what the servers of one Kubernetes share.
func putPrograms(t *testing.T, all []*Board) {
	t.Helper()
	if recipes[coreDNSRecipe] != nil {
		coredns, err := built("coredns", "v1.14.7", coreDNS)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range all {
			b.CopyFile("/usr/local/bin/coredns", coredns, 0o755)
		}
	}
	if recipes[containersRecipe] != nil {
		putImage(t, all)
	}
	if recipes[kubernetesRecipe] != nil {
		putKubernetes(t, all...)
	}
	if recipes["go.md"] == nil && recipes["python.md"] == nil {
		return
	}
	python := program(t, "python.md", "python")
	worker, source := filepath.Join(t.TempDir(), "go-worker"), filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(source, program(t, "go.md", "go"), 0o644); err != nil {
		t.Fatal(err)
	}
	// From within this module, whose etcd client it gets.
	if err := sh(`CGO_ENABLED=0 go build -o "$1" "$2"`, worker, source); err != nil {
		t.Fatal(err)
	}
	for _, b := range all {
		b.CopyFile("/usr/local/bin/go-worker", worker, 0o755)
		b.WriteFile("/usr/local/bin/python-worker", python, 0o755)
	}
}

func putKubernetes(t *testing.T, on ...*Board) {
	t.Helper()
	apiserver := boards.KubeAPIServer(t)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	serviceAccounts := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	for _, b := range on {
		b.CopyFile("/usr/local/bin/kube-apiserver", apiserver, 0o755)
		b.WriteFile("/etc/kubernetes/service-accounts.key", serviceAccounts, 0o600)
		b.WriteFile("/etc/kubernetes/tokens", []byte(kubeToken+",root,0,system:masters\n"), 0o644)
		b.WriteFile("/etc/kubernetes/clients.flags", []byte("--token-auth-file=/etc/kubernetes/tokens\n"), 0o644)
	}
}

// program is the one that is printed in a recipe.
func program(t *testing.T, name, language string) []byte {
	t.Helper()
	found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch([]byte(readRecipe(t, name)))
	if found == nil {
		t.Fatalf("%s has no program in %s", name, language)
	}
	return found[1]
}

// built is a program that Debian does not have, from its Go module. It is kept for later runs.
func built(name, version, script string) (string, error) {
	kept := filepath.Join(cacheDir, fmt.Sprintf("%s-%s-%08x", name, version, crc32.ChecksumIEEE([]byte(script))))
	return kept, testbuild.Once(kept, func(to string) error {
		return sh(`set -e
dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
cd "$dir"
export CGO_ENABLED=0
go mod init program
`+script+`
go mod tidy
go build -trimpath -ldflags "-s -w" -o "$1" .
`, to, version)
	})
}

// coreDNS has only the plugins of the recipe, in the order of CoreDNS's own build.
const coreDNS = `cat >main.go <<'END'
package main

import (
	"github.com/coredns/coredns/core/dnsserver"
	"github.com/coredns/coredns/coremain"
	_ "github.com/coredns/coredns/plugin/errors"
	_ "github.com/coredns/coredns/plugin/etcd"
	_ "github.com/coredns/coredns/plugin/forward"
)

func main() {
	dnsserver.Directives = []string{"errors", "etcd", "forward"}
	coremain.Run()
}
END
go get "github.com/coredns/coredns@$2"`
