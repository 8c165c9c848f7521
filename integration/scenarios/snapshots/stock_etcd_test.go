package snapshots

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/internal/testtier"
)

// The steps of the manual need neither Muster nor the fleet's secret.
func TestSnapshot_OpensWithStockEtcd(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	for name, pkg := range map[string]string{"etcd": "go.etcd.io/etcd/server/v3", "etcdutl": "go.etcd.io/etcd/etcdutl/v3"} {
		if err := fleet.Build(name, pkg); err != nil {
			t.Fatal(err)
		}
	}
	board, elsewhere := f.Board(1), f.Board(2)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, board)
	f.Etcdctl(board, "put", "app/greeting", "hello")
	f.Must(board, "agent", "snapshot", "save", "/tmp/lab.db")
	snapshot, err := board.ReadFile("/tmp/lab.db")
	if err != nil {
		t.Fatal(err)
	}
	elsewhere.WriteFile("/tmp/lab.db", snapshot, 0o600)

	manual, err := os.ReadFile("../../../docs/operate/applications.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "## Open a snapshot with stock etcd\n")
	block := regexp.MustCompile(`(?m)(^    .*\n)+`).FindString(section)
	script := strings.ReplaceAll(block, "    $ ", "")
	// A person takes longer to type the last command than etcd needs to start.
	script = strings.Replace(script, "etcdctl ", "etcdctl --dial-timeout 1m --command-timeout 1m ", 1)
	said := f.Must(elsewhere, "sh", "-ec", `mkdir /tmp/opened; cd /tmp/opened; trap 'kill $!' EXIT`+"\n"+script)
	if !strings.HasSuffix(said, "app/greeting\nhello\n") {
		t.Errorf("the steps print: %s", said)
	}
}
