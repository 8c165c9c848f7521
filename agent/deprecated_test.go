//lint:file-ignore SA1019 This file is a program of the first release.

package agent_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent"
	"muster/profiles"
)

// TestProgramOfTheFirstRelease uses only names of release c8966a9, and passes there unchanged. It runs a fleet of one
// board and talks to it over the control socket.
func TestProgramOfTheFirstRelease(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, ctx := t.TempDir(), t.Context()
	exe, err := os.Executable()
	check(err)
	config := agent.Config{StateDir: dir + "/state", ConfigDir: dir + "/etc", RunDir: dir + "/run", Name: "one",
		Identity: "one", Address: netip.MustParseAddr("127.1.99.10"), Child: []string{exe, "etcd"}}
	profile := func(cluster string) string {
		text, err := profiles.New(profiles.NewOptions{Cluster: cluster, Boards: 1, Voters: 1, Rand: rand.Reader})
		check(err)
		_, secret, _ := strings.Cut(string(text), "\nsecret:")
		secret, _, _ = strings.Cut(secret, "\n")
		file := filepath.Join(dir, cluster+".yaml")
		check(os.WriteFile(file, []byte("cluster: "+cluster+"\nsecret:"+secret+"\nboards: 1\nvoters: 1\n"+
			"discovery: {mdns: false}\netcd: {local_endpoint: \"off\"}\n"), 0o600))
		return file
	}
	_, err = agent.PlaceProfile(config.ConfigDir, config.StateDir, profile("lab"))
	check(err)
	placed, err := profiles.Load(agent.ProfilePath(config.ConfigDir))
	check(err)

	client := agent.NewClient(agent.SocketPath(config.RunDir))
	if _, err := client.Status(ctx); !errors.Is(err, agent.ErrNoAgent) {
		t.Errorf("before the agent runs: %v", err)
	}
	running, stop := context.WithTimeout(ctx, time.Minute)
	var ended error
	done := make(chan struct{})
	go func() { defer close(done); ended = agent.Run(running, config) }()
	defer func() { stop(); <-done }()

	var status agent.Status
	for status.Board.Role != "voter" || len(status.Members) == 0 {
		if running.Err() != nil {
			t.Fatalf("never a voter: %+v, %v", status, err)
		}
		time.Sleep(50 * time.Millisecond)
		status, err = client.Status(ctx)
	}
	describe := func(b agent.BoardStatus, f *agent.FleetStatus, c agent.ClusterStatus, m agent.MemberStatus,
		seen agent.BoardSeen) string {
		return strings.Join([]string{b.Name, f.Cluster, f.Profile, *c.InitialCluster, m.Name, seen.Name}, " ")
	}
	got := describe(status.Board, status.Fleet, status.Cluster, status.Members[0], status.Boards[0])
	if want := "one lab " + agent.ProfileID(placed) + " one=https://127.1.99.10:2380 one one"; got != want {
		t.Errorf("status says %q, want %q", got, want)
	}
	var explanation agent.Explanation
	if explanation, err = client.Explain(ctx); err != nil || explanation.Why == "" {
		t.Errorf("explain: %+v, %v", explanation, err)
	}
	var access agent.Access
	if access, err = client.Access(ctx); err != nil || len(access.Endpoints) == 0 || access.Cert == "" {
		t.Errorf("access: %+v, %v", access, err)
	}
	if err := client.Yield(ctx); !errors.Is(err, agent.ErrUnsafe) {
		t.Errorf("yield of good data: %v", err)
	}
	var foreign *agent.ForeignFleetError
	if _, err := agent.PlaceProfile(config.ConfigDir, config.StateDir, profile("other")); !errors.As(err, &foreign) {
		t.Errorf("the profile of another fleet: %v", err)
	}
	check(client.Restart(ctx))
	if <-done; !errors.Is(ended, agent.ErrStartAnew) {
		t.Errorf("the agent ended with %v", ended)
	}
}
