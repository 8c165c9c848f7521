package backup

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

func originOf(fleet, clusters, secrets, replaced string) *control.Origin {
	return &control.Origin{Fleet: fleet, Clusters: strings.Fields(clusters), Secrets: strings.Fields(secrets),
		Replaced: strings.Fields(replaced)}
}

func TestOriginWarning(t *testing.T) {
	now := originOf("lab", "c1 c2", "s2", "s1")
	now.Sources = []string{"c0"}
	file := func(o *control.Origin) control.Snapshot { return control.Snapshot{Origin: o} }
	const namesake = `another fleet that is also named "lab"`
	for name, c := range map[string]struct {
		source control.Snapshot
		want   string
	}{
		"taken just now":                      {file(now), ""},
		"before a recovery":                   {file(originOf("lab", "c1", "s2", "")), ""},
		"before a rotation":                   {file(originOf("lab", "c1 c2", "s1", "")), ""},
		"before a rotation that is forgotten": {file(originOf("lab", "c1", "s0", "")), ""},
		"before that and a restore.db":        {file(originOf("lab", "c0", "s0", "")), ""},
		"before all cards were flashed":       {file(originOf("lab", "c9", "s2", "")), ""},
		"the profile is older":                {file(originOf("lab", "c9", "s3", "s2")), ""},
		"another name":                        {file(originOf("prod", "c9", "x", "")), `taken in fleet "prod"`},
		"the same name":                       {file(originOf("lab", "c9", "x", "")), namesake},
		"a fleet made from this one's backup": {file(originOf("lab", "c1 c2 c9", "x", "")), namesake},
		"plain etcd":                          {file(nil), "does not name its origin"},
		"an unreadable manifest":              {file(&control.Origin{Format: 2}), "a newer version"},
		"an archive entry":                    {control.Snapshot{Cluster: "c1"}, ""},
		"another cluster's archive entry":     {control.Snapshot{Cluster: "c9"}, "comes from cluster c9"},
	} {
		if got := originWarning(c.source, now); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if got := originWarning(file(now), nil); !strings.Contains(got, "cannot tell") {
		t.Errorf("the board does not describe its fleet: %q", got)
	}
}

func TestRestore_WarnsOfAnotherFleetAndContinues(t *testing.T) {
	manifest, _ := json.Marshal(originOf("lab", "c1", "s1", ""))
	for _, flags := range []string{"--check", "--yes", "--yes --missing", "--yes --prefix a", "--yes --revision 5"} {
		for secret, warns := range map[string]bool{"s1": false, "x": true} {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: control.Access{Manifest: manifest},
				Keeper: fakeRestore{origin: originOf("lab", "c9", secret, ""), order: succeed}})
			code, _, errs := a.Do(t, append([]string{"restore", "0001-7"}, strings.Fields(flags)...)...)
			if code != exit.Done || strings.Contains(errs, "warning: this snapshot comes from another fleet") != warns {
				t.Errorf("%s, secret %s: exit %d, %s", flags, secret, code, errs)
			}
		}
	}
}

func succeed(control.Restoring, func(control.Difference) error) (control.Restored, error) {
	return control.Restored{Changed: 2, Revision: 42}, nil
}

func TestRestore_WarnsOfABoardThatDeletesLeasedKeys(t *testing.T) {
	for version, warns := range map[string]bool{"0~dev.9+g1234567": true, "0.3.0": true, "0.3.0+7.gec34fd1": true,
		"0.4.0": false, "0.30.0": false, "1.0.0": false} {
		for _, arguments := range []string{"0001-7 --check", "0001-7 --yes", "--resume restore-abcdef --yes"} {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Keeper: fakeRestore{order: succeed},
				Statuses: []control.Status{{Board: control.Board{Name: "pi", Version: version}}}})
			code, _, errs := a.Do(t, strings.Fields("restore "+arguments)...)
			if code != exit.Done || strings.Contains(errs, "warning: pi runs Muster "+version) != warns {
				t.Errorf("%s, restore %s: exit %d, %s", version, arguments, code, errs)
			}
		}
	}
}
