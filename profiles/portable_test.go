package profiles_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"muster/profiles"
)

// alwaysSet has the keys and sections that are written even with their defaults.
const alwaysSet = "cluster secret boards voters discovery network etcd etcd.tls heal"

// keysBeyond lists the keys and sections that text sets and that are not expected.
func keysBeyond(t *testing.T, text []byte, expected string) (unknown []string) {
	t.Helper()
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	var walk func(prefix string, n *yaml.Node)
	walk = func(prefix string, n *yaml.Node) {
		for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
			path := prefix + n.Content[i].Value
			if !slices.Contains(strings.Fields(expected), path) {
				unknown = append(unknown, path)
			}
			walk(path+".", n.Content[i+1])
		}
	}
	walk("", doc.Content[0])
	return unknown
}

func TestNewProfileSetsNoDefaults(t *testing.T) {
	for _, opts := range []profiles.NewOptions{{}, {Cluster: "lab", Boards: 7, Voters: 5, Seeds: []string{"10.0.0.1"}}} {
		text, err := profiles.New(opts)
		if err != nil {
			t.Fatal(err)
		}
		joins := parse(t, string(text)).JoinOnly().Portable()
		for _, text := range [][]byte{text, joins} {
			if unknown := keysBeyond(t, text, alwaysSet+" founding discovery.seeds"); unknown != nil {
				t.Errorf("%q are set in:\n%s", unknown, text)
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
	want := strings.Fields("never_vote founding discovery.seeds discovery.gossip_port network.interface " +
		"etcd.heartbeat etcd.election heal.replace_after backup backup.keepers")
	if unknown := keysBeyond(t, text, alwaysSet); !slices.Equal(unknown, want) {
		t.Errorf("it sets %q, want %q", unknown, want)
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
