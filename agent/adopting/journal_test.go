package adopting

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap/etcd"
)

// Several parts of adoption.json have no JSON tags, so their keys are the names of Go fields. An adoption that was
// interrupted could not be undone if one of them were renamed.
func TestStoredJournalKeepsItsKeys(t *testing.T) {
	const stored = `{"server": {"PID": 812, "Unit": "etcd.service", "Data": "/var/lib/etcd", "Log": "/mnt/wal",
		"ClientURL": "http://127.0.0.1:2379", "Command": "/usr/bin/etcd",
		"Settings": {"Quota": 1, "MaxRequestBytes": 2, "MaxTxnOps": 3, "History": 3600000000000},
		"Listens": {"Clients": "http://a:2379", "Peers": "http://a:2380", "HTTP": "http://a:2381",
			"Metrics": "http://a:2382"}},
		"members": [{"PeerURLs": ["http://a:2380"], "ClientURLs": ["http://a:2379"]}]}`
	want := Journal{
		Server: Server{PID: 812, Unit: "etcd.service", Data: "/var/lib/etcd", Log: "/mnt/wal",
			ClientURL: "http://127.0.0.1:2379", Command: "/usr/bin/etcd",
			Settings: Settings{Quota: 1, MaxRequestBytes: 2, MaxTxnOps: 3, History: time.Hour},
			Listens: Listens{Clients: "http://a:2379", Peers: "http://a:2380", HTTP: "http://a:2381",
				Metrics: "http://a:2382"}},
		Members: []etcd.Member{{PeerURLs: []string{"http://a:2380"}, ClientURLs: []string{"http://a:2379"}}},
	}
	var got Journal
	if err := json.Unmarshal([]byte(stored), &got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// After a power cut, the agent would otherwise find a profile and no data, and found a second cluster beside the old
// server.
func TestTheAgentIsBlockedWhileAnAdoptionIsOpen(t *testing.T) {
	d, err := statedir.Open(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	const command = "agent adopt --yes"
	j, configDir := Journal{Server: Server{Data: t.TempDir()}}, t.TempDir()
	if err := j.Begin(configDir, d, command); err != nil {
		t.Fatal(err)
	}
	if resume, blocked := statedir.Adopting(d.Path()); !blocked || resume != command {
		t.Errorf("after the beginning: blocked is %v, and the command is %q", blocked, resume)
	}
	if err := j.Abandon(configDir, d); err != nil {
		t.Fatal(err)
	}
	if _, blocked := statedir.Adopting(d.Path()); blocked {
		t.Error("an abandoned adoption still blocks the agent")
	}
}
