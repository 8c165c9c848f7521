package card

import (
	"slices"
	"testing"
)

func TestInstanceIDNeverChanges(t *testing.T) {
	const withID, without = "root=x ds=nocloud;i=a\n", "root=x ds=nocloud\n"
	for name, tc := range map[string]struct{ cmdline, before, after string }{
		"the same ID":       {withID, "instance-id: a # mine\n", "instance-id: a # mine\n"},
		"in JSON":           {withID, `{"instance-id": "a"}`, `{"instance-id": "a"}`},
		"another ID":        {withID, "instance-id: b\r\ndsmode: local\r\n", "instance-id: a\r\ndsmode: local\r\n"},
		"the last key wins": {withID, "instance-id: a\ninstance-id: b\n", "instance-id: a\ninstance-id: a\n"},
		"Ubuntu's spelling": {withID, "instance_id: a", "instance_id: a\ninstance-id: a\n"},
		"empty":             {withID, "", "instance-id: a\n"},
		"missing":           {withID, absent, "instance-id: a\n"},
		"read as a number":  {"root=x ds=nocloud;i=007\n", "instance-id: 007\n", "instance-id: \"007\"\n"},
		"two IDs":           {"root=x ds=nocloud;i=a;instance-id=b\n", "instance-id: a\n", "instance-id: b\n"},
		"no ID":             {without, "instance-id: b\n", "instance-id: b\n"},
	} {
		before := ubuntu.with(files{cmdlineFile: tc.cmdline, metaData: tc.before})
		after, _ := before.prepared(t, contents(t, "new"))
		if after[metaData] != tc.after || after[cmdlineFile] != without {
			t.Errorf("%s: meta-data is %q, and the command line %q", name, after[metaData], after[cmdlineFile])
		}
		// The card may be pulled out between any two files.
		changes, _ := before.card(t).Changes(contents(t, "new"))
		at := func(name string) int {
			return slices.IndexFunc(changes.write, func(f newFile) bool { return f.name == name })
		}
		if at(metaData) > at(cmdlineFile) {
			t.Errorf("%s: the command line loses the ID before meta-data has it", name)
		}
	}
}

func TestInstanceIDThatCannotBeKept(t *testing.T) {
	for name, tc := range map[string]struct {
		card  files
		cause string
		cure  string // the text of meta-data
	}{
		"another ID in JSON": {bootedPiOS.with(files{metaData: `{"instance-id": "b"}`}), "card/instance-id",
			"instance-id: a\n"},
		"a file that cloud-init drops": {bootedPiOS.with(files{metaData: "instance-id: a\nx:\ty\n"}),
			"card/instance-id", "instance-id: a\n"},
		"lost with meta-data": {ubuntu.with(files{metaData: absent}), "card/no-meta-data", ""},
	} {
		if _, err := tc.card.card(t).Changes(contents(t, "new")); causeOf(err) != tc.cause {
			t.Errorf("%s: %v, want %s", name, err, tc.cause)
		}
		tc.card.with(files{metaData: tc.cure}).prepared(t, contents(t, "new"))
	}
}
