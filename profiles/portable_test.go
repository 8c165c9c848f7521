package profiles_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"muster/profiles"
)

// The keys and sections that the releases accept.
const (
	keysOfC8966a9 = "cluster secret secret_file boards voters founding discovery discovery.seeds discovery.mdns " +
		"discovery.gossip_port network network.cidr network.interface etcd etcd.client_port etcd.peer_port etcd.tls " +
		"etcd.quota etcd.heartbeat etcd.election etcd.local_endpoint heal heal.replace_after heal.archive_keep"
	keysOfFa232c7 = keysOfC8966a9 + " voters_prefer never_vote accept_data_loss etcd.gateway heal.recover backup " +
		"backup.every backup.keepers backup.to storage storage.endurance page page.listen"
)

// keysBeyond lists the keys and sections that text sets and a release does not know.
func keysBeyond(t *testing.T, text []byte, release string) (unknown []string) {
	t.Helper()
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	var walk func(prefix string, n *yaml.Node)
	walk = func(prefix string, n *yaml.Node) {
		for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
			path := prefix + n.Content[i].Value
			if !slices.Contains(strings.Fields(release), path) {
				unknown = append(unknown, path)
			}
			walk(path+".", n.Content[i+1])
		}
	}
	walk("", doc.Content[0])
	return unknown
}

func TestOlderReleasesAcceptANewProfile(t *testing.T) {
	for _, opts := range []profiles.NewOptions{{}, {Cluster: "lab", Boards: 7, Voters: 5, Seeds: []string{"10.0.0.1"}}} {
		text, err := profiles.New(opts)
		if err != nil {
			t.Fatal(err)
		}
		joins := parse(t, string(text)).JoinOnly().Portable()
		for _, text := range [][]byte{text, joins} {
			if unknown := keysBeyond(t, text, keysOfC8966a9); unknown != nil {
				t.Errorf("the first release refuses %q in:\n%s", unknown, text)
			}
		}
	}
}

func TestPortableKeepsWhatTheOwnerChose(t *testing.T) {
	p := parse(t, head+"boards: 5\nnever_vote: [pi-3]\ndiscovery: {gossip_port: 7000, seeds: [a.example]}\n"+
		"network: {interface: eth1}\netcd: {heartbeat: 200ms, election: 2s, quota: 2GiB}\n"+
		"backup: {keepers: 3, every: 6h}\nheal: {replace_after: 0}\n").JoinOnly()
	text := p.Portable()
	if got := parse(t, string(text)); !got.Equal(p) {
		t.Errorf("got %+v from:\n%s", got, text)
	}
	if unknown := keysBeyond(t, text, keysOfFa232c7); unknown != nil {
		t.Errorf("fa232c7 refuses %q", unknown)
	}
	want := []string{"never_vote", "backup", "backup.keepers"}
	if unknown := keysBeyond(t, text, keysOfC8966a9); !slices.Equal(unknown, want) {
		t.Errorf("newer keys %q, want %q", unknown, want)
	}
}

func TestCommentedDefaultsAreTheDefaults(t *testing.T) {
	text, err := profiles.New(profiles.NewOptions{})
	if err != nil {
		t.Fatal(err)
	}
	p := parse(t, string(text))
	for _, text := range [][]byte{text, p.Portable()} {
		all := regexp.MustCompile(`(?m)^( *)#([a-z])`).ReplaceAllString(string(text), "$1$2")
		if !strings.Contains(all, "\n  quota: 2GiB\n") || !strings.Contains(all, "\nbackup:\n") ||
			!parse(t, all).Equal(p) {
			t.Errorf("without the # it is another profile:\n%s", all)
		}
	}
}
