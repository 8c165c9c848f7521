package signed_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

func TestVerify(t *testing.T) {
	owner, stranger := signedtest.NewOwner(t), signedtest.NewOwner(t)
	request := owner.Upgrade(7, "1.1", "1.0")
	good, keys := owner.Sign(request), []string{signedtest.NewOwner(t).Public, owner.Public}
	v, err := signed.Verify(good, keys, "lab")
	if e := v.Entry(); err != nil || v.Key != owner.Public || e.Serial != 7 || e.Version != "1.1" ||
		e.Kind != rollout.Package || !signed.IsID(e.ID) {
		t.Fatalf("%+v, %v", v, err)
	}
	if _, err := signed.Verify(good, nil, "lab"); err == nil || !strings.Contains(err.Error(), "no `owner_keys`") {
		t.Errorf("without keys: %v", err)
	}
	edited := func(old, new string) string { return strings.Replace(good.Text, old, new, 1) }
	for want, e := range map[string]signed.Envelope{
		"not in this board's":         stranger.Sign(request),
		"does not match":              {Text: edited(`"serial": 7`, `"serial": 8`), Signature: good.Signature},
		"signature is malformed":      {Text: good.Text},
		"signed for cluster other":    owner.SignText(edited(`"lab"`, `"other"`)),
		"format is too new":           owner.SignText(edited(`"format": 1`, `"format": 2`)),
		"is not a valid rollout file": owner.SignText("release notes"),
		"does not specify an upgrade": owner.SignText(`{"format": 1, "kind": "reboot", "cluster": "lab", "serial": 1}`),
		"not between":                 owner.SignText(edited(`"serial": 7`, `"serial": 0`)),
		"hash of":                     owner.SignText(edited(request.Packages[0].SHA256, "../../../etc/shadow")),
		"larger than":                 owner.SignText(edited(`"size": `, `"size": 9999999`)),
		"but no new package":          owner.SignText(edited(`"version": "1.1"`, `"version": "1.2"`)),
		"two packages":                owner.SignText(edited(`"version": "1.0"`, `"version": "1.1"`)),
	} {
		if _, err := signed.Verify(e, keys, "lab"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestBundleCutAnywhere(t *testing.T) {
	owner := signedtest.NewOwner(t)
	request := owner.Upgrade(1, "1.1", "1.0")
	whole := owner.Bundle(request)
	last := owner.Content[request.Packages[1]]
	end := bytes.LastIndex(whole, last) + len(last)
	for n := range len(whole) + 1 {
		b, err := signed.ReadBundle(bytes.NewReader(whole[:n]))
		if err == nil {
			err = b.Packages(request, func(p signed.Package, r io.Reader) error { return p.Copy(io.Discard, r) })
		}
		if (err == nil) != (n >= end) || err != nil && !strings.Contains(err.Error(), "truncated") {
			t.Fatalf("%d of %d bytes: %v", n, end, err)
		}
	}
}

func TestDutiesAndObjections(t *testing.T) {
	owner := signedtest.NewOwner(t)
	up, down, arch := owner.Upgrade(5, "1.10", "1.9"), owner.Upgrade(5, "1.9", "1.10"), signed.Arch()
	on := func(version, arch string, followed int64) signed.Board {
		return signed.Board{Version: version, Arch: arch, Followed: followed}
	}
	for name, c := range map[string]struct {
		request   signed.Request
		board     signed.Board
		duty      string
		objection string
	}{
		"upgrade":              {up, on("1.9", arch, 0), "1.9 to 1.10", ""},
		"runs it":              {up, on("1.10", arch, 4), "nothing", ""},
		"followed":             {up, on("1.9", arch, 5), "nothing", "higher than the previous rollout's, 5"},
		"newer by hand":        {up, on("2.0", arch, 4), "nothing", ""},
		"other architecture":   {up, on("1.9", "s390x", 0), "unable", "architecture s390x"},
		"no way back":          {up, on("1.8", arch, 0), "unable", "running version 1.8"},
		"too old":              {up, on("0.5.0", arch, 0), "unable", "older than 0.6.0"},
		"the owner's way down": {down, on("1.10", arch, 4), "1.10 to 1.9", ""},
		"fresh card":           {down, on("1.10", arch, 0), "nothing", "signed downgrade only after"},
		"reboot":               {signedtest.Reboot(5), on("1.9", "s390x", 4), "reboot", ""},
		"rebooted":             {signedtest.Reboot(5), on("1.9", arch, 6), "nothing", "higher than the previous rollout's, 6"},
	} {
		got := "nothing"
		switch d := c.request.DutyOf(c.board); {
		case d.Unable != nil:
			got = "unable"
		case d.Reboot:
			got = "reboot"
		case d.Upgrade:
			got = d.Old.Version + " to " + d.New.Version
		}
		lines := c.request.Objections("K", []signed.Candidate{{Board: c.board, Keys: `["K"]`}})
		if got != c.duty || (len(lines) == 0) != (c.objection == "") ||
			!strings.Contains(fmt.Sprint(lines), c.objection) {
			t.Errorf("%s: %s, %v", name, got, lines)
		}
	}
	board := signed.Board{Version: "1.9", Arch: arch}
	lines := up.Objections("K", []signed.Candidate{{Board: board, Name: "a", Keys: "[]"},
		{Board: board, Name: "b", Keys: `["K"]`, Room: new(int64(100 << 20))}, {Board: board, Name: "c", Keys: `["L"]`},
		{Board: board, Name: "d", Keys: `["K"]`, Room: new(int64(200 << 20))}})
	if len(lines) != 2 || !strings.HasPrefix(lines[0].Fault, "a, c: the key") ||
		!strings.HasPrefix(lines[1].Fault, "b: not enough disk") {
		t.Errorf("%+v", lines)
	}
	for _, request := range []signed.Request{up, signedtest.Reboot(5)} {
		lines := request.Objections("K", []signed.Candidate{{Board: board, Keys: `["K"]`, Disk: "is read-only"}})
		if len(lines) != 1 || lines[0].Remedy.Cause != problem.DiskStopsRollout.Code {
			t.Errorf("%s on a read-only disk: %+v", request.Kind, lines)
		}
	}
}
