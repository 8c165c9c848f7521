package adopting

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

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
