package backup

import (
	"context"
	"encoding/json"
	"errors"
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

func TestProvenanceOf(t *testing.T) {
	now := originOf("lab", "c1 c2", "s2", "s1")
	now.Sources = []string{"c0"}
	file := func(o *control.Origin) control.Snapshot { return control.Snapshot{Origin: o} }
	const otherName = `taken in fleet "prod"`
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
		"another name":                        {file(originOf("prod", "c9", "x", "")), otherName},
		"the same name":                       {file(originOf("lab", "c9", "x", "")), namesake},
		"a fleet made from this one's backup": {file(originOf("lab", "c1 c2 c9", "x", "")), namesake},
		"plain etcd":                          {file(nil), "does not name its origin"},
		"an unreadable manifest":              {file(&control.Origin{Format: 2}), "a newer version"},
		"an archive entry":                    {control.Snapshot{Cluster: "c1"}, ""},
		"another cluster's archive entry":     {control.Snapshot{Cluster: "c9"}, "comes from cluster c9"},
	} {
		got := provenanceOf(c.source, *now)
		if !strings.Contains(got.doubt, c.want) || c.want == "" && got.doubt != "" {
			t.Errorf("%s: %q, want %q", name, got.doubt, c.want)
		}
		if foreign := c.want == namesake || c.want == otherName; got.foreign != foreign {
			t.Errorf("%s: foreign is %v", name, got.foreign)
		}
	}
}

// serveRestore serves a board of the fleet lab, which has one snapshot. It returns the restores that the board got.
func serveRestore(t *testing.T, runDir string, origin *control.Origin) *[]control.Restoring {
	manifest, _ := json.Marshal(originOf("lab", "c1", "s1", ""))
	var got []control.Restoring
	agenttest.Serve(t, runDir, &agenttest.Agent{EtcdAccess: control.Access{Manifest: manifest},
		More: fakeRestore{origin: origin,
			request: func(how control.Restoring, tell func(control.Difference) error) (control.Restored, error) {
				got = append(got, how)
				return succeed(how, tell)
			}}})
	return &got
}

func TestRestore_RefusesAnotherFleet(t *testing.T) {
	for name, c := range map[string]struct {
		origin  *control.Origin
		foreign bool
	}{
		"this fleet":    {originOf("lab", "c9", "s1", ""), false},
		"plain etcd":    {nil, false},
		"another name":  {originOf("prod", "c9", "x", ""), true},
		"the same name": {originOf("lab", "c9", "x", ""), true},
	} {
		for _, flags := range []string{"--check", "--yes", "--yes --missing", "--yes --prefix a", "--yes --revision 5"} {
			a := newTestApp(t)
			got := serveRestore(t, a.RunDir, c.origin)
			command := strings.Fields("restore 0001-7 " + flags)
			code, _, errs := a.Do(t, command...)
			if !c.foreign {
				if code != exit.Done {
					t.Errorf("%s, %s: exit %d, %s", name, flags, code, errs)
				}
				continue
			}
			if code != exit.Refused || !strings.Contains(errs, "--other-fleet") || len(*got) > 0 {
				t.Fatalf("%s, %s: exit %d after %d restores, %s", name, flags, code, len(*got), errs)
			}
			if code, _, errs := a.Do(t, append(command, "--other-fleet")...); code != exit.Done {
				t.Errorf("%s, %s --other-fleet: exit %d, %s", name, flags, code, errs)
			}
		}
	}
}

// noList is a board that cannot list its snapshots.
type noList struct{ fakeRestore }

func (f noList) Register(s *control.Server) {
	f.fakeRestore.Register(s)
	s.Answer(control.GetSnapshots, f.Snapshots)
}

func (noList) Snapshots(context.Context) (control.Snapshots, error) {
	return control.Snapshots{}, errors.New("input/output error")
}

func TestRestore_StopsIfTheOriginCannotBeCompared(t *testing.T) {
	foreign := fakeRestore{origin: originOf("prod", "c9", "x", ""), request: succeed}
	for name, keeper := range map[string]agenttest.Routes{
		"the board does not describe its fleet": foreign,
		"the board does not list its snapshots": noList{foreign},
	} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: keeper})
		if code, _, errs := a.Do(t, "restore", "0001-7", "--yes"); code != exit.Failed {
			t.Errorf("%s: exit %d, %s", name, code, errs)
		}
	}
}

func TestRestore_OtherFleetNeedsASnapshot(t *testing.T) {
	code, _, errs := newTestApp(t).Do(t, "restore", "--ago", "10m", "--other-fleet", "--yes")
	if code != exit.BadUsage || !strings.Contains(errs, "--other-fleet needs") {
		t.Errorf("exit %d, %s", code, errs)
	}
}

func succeed(control.Restoring, func(control.Difference) error) (control.Restored, error) {
	return control.Restored{Changed: 2, Revision: 42}, nil
}
