package diagnosis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestReport_StackOfACrash: etcd crashes, the agent restarts and so forgets its log, and the report has the stack.
func TestReport_StackOfACrash(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	frame := regexp.MustCompile(`"stack": ?"\S+ \w+\.\w+:\d+`)
	hasStack := func(file string) func(context.Context) error {
		return func(context.Context) error {
			for name, content := range outside.UnpackReport(t, f.Must(b, "agent", "report", "-")) {
				if strings.HasSuffix(name, file) && frame.MatchString(content) {
					return nil
				}
			}
			return errors.New("no stack in " + file)
		}
	}
	fleet.Signal(t, fleet.Etcds(b)[0], syscall.SIGABRT)
	f.Eventually("the log has the stack", hasStack("log.jsonl"))
	f.StopAgent(b)
	f.Start(b)
	f.Await("the board is back", f.Boards(), outside.Whole(1, 0))
	f.Eventually("the events have the stack", hasStack("events.json"))
	if events := f.Must(b, "agent", "events", "-o", "json"); !strings.Contains(events, `"stack"`) {
		t.Errorf("the owner sees no stack:\n%s", events)
	}
	if events := f.Must(b, "agent", "events"); !regexp.MustCompile(`crash +etcd has crashed`).MatchString(events) {
		t.Errorf("the owner sees no crash:\n%s", events)
	}
}

func TestReport_AllBoardsWithoutSecretsOrUserData(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Page: "0.0.0.0:7980"})
	views := f.Await("all answer", f.Boards(), outside.Settled(3, 1))
	token := regexp.MustCompile(`token=([\w-]+)`).FindStringSubmatch(f.Must(c.Leader, "agent", "page"))
	if token == nil {
		t.Fatal("the page has no token")
	}
	f.Etcdctl(c.Leader, "put", "MARKED-key", "MARKED-value")
	// etcd logs a request that it cannot apply, with its key.
	c.Leader.Run(t.Context(), "etcdctl", "put", "--lease=1234", "MARKED-key", "MARKED-value")
	c.Leader.Run(t.Context(), "etcdctl", "role", "grant-permission", "MARKED-role", "read", "MARKED-key")
	f.Eventually("etcd has logged the key", func(context.Context) error {
		if !strings.Contains(c.Leader.Log(), "MARKED-key") {
			return errors.New("not in the leader's log")
		}
		return nil
	})

	f.Must(c.Standbys[0], "agent", "report", "/var/lib/muster/report.tar.gz")
	f.MustRefuse(c.Standbys[0], 1, "agent", "report", "/var/lib/muster/report.tar.gz")
	archive, err := c.Standbys[0].ReadFile("/var/lib/muster/report.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	files := outside.UnpackReport(t, string(archive))
	t.Logf("%d bytes; %s", len(archive), files["README.txt"])
	for name, content := range files {
		for _, planted := range []string{"MARKED", token[1], strings.TrimPrefix(p.Secret, "mst1-"), "PRIVATE KEY"} {
			if strings.Contains(content, planted) {
				t.Errorf("%s holds %s", name, planted)
			}
		}
	}
	want := map[string]string{"README.txt": "complete for 4 of 4", "status.json": `"quorum": true`, "status.txt": "lab",
		"doctor.json": `"findings"`, "doctor.txt": "lab", "version.json": `"etcd"`}
	for i, v := range views {
		dir := fmt.Sprintf("boards/%s-%s/", v.Board.Name, v.Board.ID)
		want[dir+"status.json"], want[dir+"state.json"] = v.Board.Life, v.Board.Life
		want[dir+"events.json"], want[dir+"log.jsonl"] = `"started"`, `"board":"`+v.Board.ID
		want[dir+"versions.json"], want[dir+"settings.txt"] = `"kernel"`, "voters: 3"
		if f.Boards()[i] == c.Leader {
			want[dir+"log.jsonl"] = "failed to apply request"
		}
	}
	for name, words := range want {
		if !strings.Contains(files[name], words) {
			t.Errorf("%s lacks %s:\n%s", name, words, files[name])
		}
	}

	// One board is off, and another has only just stopped answering.
	off, cut := f.BoardNameOf(c.Standbys[0]), f.BoardNameOf(c.Followers[0])
	f.StopAgent(c.Standbys[0])
	f.Await("it is gone", c.Voters, outside.SeesAlive(3))
	c.Followers[0].PowerCut()
	readme := outside.UnpackReport(t, f.Must(c.Leader, "agent", "report", "-"))["README.txt"]
	if !strings.Contains(readme, "complete for 2 of 4") || !strings.Contains(readme, off+": is offline") ||
		!strings.Contains(readme, cut+": ") {
		t.Error(readme)
	}
}
