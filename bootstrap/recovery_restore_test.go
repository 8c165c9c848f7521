package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
)

const restorePath = "/etc/muster/restore.db"

func edits(all ...edit) edit {
	return func(s *State) {
		for _, e := range all {
			e(s)
		}
	}
}

// blankFleet is board a with the three other boards of its fleet, before founding.
func blankFleet() State {
	s := empty()
	s.Peers, s.Here = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}, t0.Add(-time.Minute)
	return s
}

// agreedOn is blankFleet with a plan that waits for the snapshot of the board with that life.
func agreedOn(life string) func() State {
	return func() State {
		s := blankFleet()
		s.Plan = plan()
		s.Plan.Restorer = life
		return s
	}
}

func hasFile(s *State) { s.RestoreFile = RestoreFile{Path: restorePath, Revision: 162, Cluster: "01d"} }
func damagedFile(s *State) {
	s.RestoreFile = RestoreFile{Path: restorePath, Problem: "its checksum does not match"}
}

func fence(s *State) { s.Cluster.Fenced = true }

func showsFile(board string, shown int64) edit {
	return func(s *State) { s.peer(board).Restore = shown }
}

func keysAre(k Keys) edit { return func(s *State) { s.Cluster.Keys = k } }

func restores(from string, displaces bool) edit {
	return func(s *State) {
		s.Disk.Intent = Intent{Do: IntentRecover, Cluster: ownCluster(*s), From: from, Displaces: displaces}
	}
}

// restoredByD has board d work in a cluster that it made from a snapshot.
func restoredByD(displaces bool) edit {
	return func(s *State) {
		next := NextPlan(*s, founding.Founder{Board: "d", Life: "d2", Name: "d", PeerURL: "https://10.0.0.4:2380"}, "t")
		next.Displaces, s.Founding.Rival = displaces, &next
		s.forget("d")
		s.Peers = append(s.Peers, with(peer("d", 4), holding(clusterID(&next))))
	}
}

func newQuorumAnswers(s *State) {
	s.Other = Cluster{AsOf: t0, ID: clusterID(s.Founding.Rival), Members: []Member{{ID: "d2"}}}
}

func restoreRows() []row {
	unread := func(s *State) { s.RestoreFile = RestoreFile{Path: restorePath} }
	former := func(s *State) { s.Plan.Former = []string{"01d"} }
	const well = "etcd is running as a voter"
	return []row{
		{"found/waiting for its own file", blankFleet, unread, Wait, "is verifying " + restorePath},
		{"found/waiting for another board's file", blankFleet, showsFile("d", fileUnread), Wait, "d is verifying"},
		{"found/waiting for a file that may be newer", blankFleet, edits(hasFile, showsFile("d", fileUnread)), Wait,
			"d is verifying"},
		{"found/waiting with a damaged file", blankFleet, damagedFile, Hold, "checksum"},
		{"found/waiting beside a damaged file", blankFleet, showsFile("d", fileUnusable), Hold, "cannot be used"},
		{"found/waiting for a file that went off", blankFleet, edits(showsFile("d", 162), off("d", time.Hour)), Wait,
			"is off"},
		{"found/waiting for a newer file that went off", blankFleet,
			edits(hasFile, showsFile("d", 163), off("d", time.Hour)), Wait, "is off"},
		{"found/waiting for a request elsewhere", blankFleet, func(s *State) { s.peer("d").State = Recover }, Wait,
			"d is creating the cluster"},
		{"found/agreeing with a damaged file and a sound one", blankFleet, edits(damagedFile, showsFile("d", 162)),
			Propose, ""},
		{"found/waiting for the restorer", agreedOn("d1"), hasFile, Wait, "d is creating the cluster"},
		{"found/waiting for a restorer that is off", agreedOn("d1"), off("d", time.Hour), Wait, "is offline"},
		{"found/waiting as a restorer without its file", agreedOn("a1"), nil, Hold, "the file is missing"},
		{"found/waiting as a restorer beside a living cluster", agreedOn("a1"),
			edits(hasFile, func(s *State) { holding("01d")(s.peer("d")) }), Wait, "d belongs to cluster 01d"},
		{"recover as the restorer", agreedOn("a1"), hasFile, Pledge, restorePath},
		{"recover makes the data", agreedOn("a1"), edits(hasFile, restores(restorePath, false)), ArchiveData, "snapshot"},
		{"recover ends with its file", agreedOn("a1"), restores(restorePath, false), Pledge, "was removed"},
		{"join/standby of the restored cluster", agreedOn("d1"), restoredByD(false), TakePlan, "is switching to cluster"},
		{"join/standby although a seat in the replaced cluster was half taken", seatedBoard, edits(restoredByD(true),
			func(s *State) { s.Disk.Intent, s.Cluster = Intent{Do: IntentJoin, Member: "99"}, Cluster{} }),
			TakePlan, "is switching to cluster"},

		{"recover over an empty cluster", voter, edits(hasFile, keysAre(KeysNone)), Pledge, restorePath},
		{"restart with a file that is too late", voter, edits(hasFile, keysAre(KeysSome)), Wait, well},
		{"restart with a file and no word of keys", voter, hasFile, Wait, well},
		{"restart with a file in its own cluster", voter, edits(hasFile, keysAre(KeysNone),
			func(s *State) { s.RestoreFile.Cluster = planID() }), Wait, well},
		{"restart with a file in a restored cluster", voter, edits(hasFile, keysAre(KeysNone), former), Wait, well},
		{"recover asks for keys", voter, restores("0001-162", false), Wait, "a quorum to confirm"},
		{"recover fences", voter, edits(restores("0001-162", false), keysAre(KeysNone)), Fence, "Blocking writes"},
		{"recover behind the fence", voter, edits(restores("0001-162", false), keysAre(KeysNone), fence), Pledge,
			"is creating a new cluster"},
		{"recover finds a write behind the fence", voter, edits(restores("0001-162", false), keysAre(KeysSome), fence),
			Pledge, "clients have written to it"},
		{"recover replaces", voter, edits(restores("0001-162", true), keysAre(KeysSome)), Stop, "snapshot"},
		{"restart behind another board's fence", voter, edits(keysAre(KeysNone), fence,
			func(s *State) { s.peer("d").State = Recover }), Wait, "d is replacing this empty cluster"},
		{"stale-data displaced, before the new quorum answers", voter, restoredByD(true), Wait, "was replaced"},
		{"stale-data displaced", voter, edits(restoredByD(true), newQuorumAnswers), Stop, "was replaced"},
		{"two-clusters before the new plan arrives", voter, edits(restoredByD(true), func(s *State) {
			s.peer("d").Plan, s.Founding.Rival, s.Rivaled = s.Founding.Rival.Digest(), nil, t0
		}), Wait, "Waiting for the other cluster's bootstrap plan"},
		{"two-clusters not displaced", voter, edits(restoredByD(false), newQuorumAnswers), Hold, "d is in cluster"},
	}
}

func TestRestorer(t *testing.T) {
	for want, edit := range map[string]edit{
		"":   edits(damagedFile, showsFile("b", fileUnread)),
		"a1": edits(hasFile, showsFile("b", 162), showsFile("c", 200), off("c", time.Hour)),
		"d1": edits(hasFile, showsFile("d", 163)),
	} {
		s := blankFleet()
		if edit(&s); Restorer(s) != want {
			t.Errorf("the restorer is %q, want %q", Restorer(s), want)
		}
	}
}

func TestRestoreRefusal(t *testing.T) {
	written := func(k Keys) edit { return func(s *State) { s.Written = k } }
	wasHere := func(s *State) { s.peer("d").Data, s.peer("d").Cluster = true, "01d" }
	for name, c := range map[string]struct {
		state func() State
		edit  edit
		want  string
	}{
		"before founding":           {blankFleet, same, ""},
		"an old card is on":         {blankFleet, wasHere, "d still has cluster data"},
		"an old card was on":        {blankFleet, edits(wasHere, off("d", time.Hour)), "d may have newer data"},
		"the restorer is off":       {agreedOn("d1"), off("d", time.Hour), "d may have newer data"},
		"a mere founder is off":     {agreedOn("d1"), off("b", time.Hour), ""},
		"an empty cluster":          {voter, written(KeysNone), ""},
		"it may have taken writes":  {voter, same, "try again"},
		"it has taken writes":       {voter, written(KeysSome), "--replace"},
		"which the owner gives up":  {voter, edits(written(KeysSome), func(s *State) { s.Replace = true }), ""},
		"empty, beside an old card": {voter, edits(written(KeysNone), wasHere), "d has data of another cluster"},
		"this board is about to go": {leaving, written(KeysNone), "not currently a working member or standby"},
		"no quorum, and data is here": {leaderlessVoter, func(s *State) { s.Replace = true },
			"this board still has cluster data"},
	} {
		s := c.state()
		s.From = "0001-162"
		c.edit(&s)
		if got := RecoverRefusal(s); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: refused with %q, want %q", name, got, c.want)
		}
	}
}

// TestRestoredPlan: every board accepts the plan, and the cluster that it replaces comes last in Former.
func TestRestoredPlan(t *testing.T) {
	for name, c := range map[string]struct {
		state    func() State
		from     string
		clusters []string
		want     []string
	}{
		"before founding":            {blankFleet, "0001-162", []string{"1", "2"}, []string{"1", "2"}},
		"of a file that names none":  {blankFleet, "0001-162", nil, []string{noCluster}},
		"after founding":             {voter, "0001-162", []string{"1"}, []string{"1", planID()}},
		"of the present cluster":     {voter, "0001-162", []string{planID()}, []string{planID()}},
		"nobody gave the old one up": {agreedOn("a1"), restorePath, []string{"1"}, []string{planID()}},
	} {
		s := c.state()
		restores(c.from, false)(&s)
		p := RestoredPlan(s, plan().Founders[0], "next", 4, c.clusters)
		_, err := founding.New(founding.Config{Terms: s.Want.terms(), Self: plan().Founders[1],
			Token: func() string { return "" }, Record: founding.Record{Chosen: &p}})
		if err != nil || p.Generation != 4 || !slices.Equal(p.Former, c.want) {
			t.Errorf("%s: %+v, %v; want the former clusters %v", name, p, err, c.want)
		}
	}
}

// restorations is a board with a snapshot, or beside one, from before founding to after the restore.
func restorations() Sweep {
	standby := func() State {
		s := voter()
		s.Self.Life, s.Disk, s.Etcd, s.Here = "a2", empty().Disk, empty().Etcd, t0.Add(-time.Minute)
		return s
	}
	planned := func(s State) bool { return s.Plan != nil }
	requested := func(k Keys, replace bool) edit {
		return func(s *State) { s.Request, s.From, s.Written, s.Replace = RequestRecover, "0001-162", k, replace }
	}
	dims := []dim{
		vary(same, hasFile, damagedFile),
		vary(same, restores("0001-162", false), restores("0001-162", true), restores(restorePath, false)),
		varyWhere(func(s State) bool { return s.Disk.Intent.Do == "" }, same, requested(KeysNone, false),
			requested(KeysSome, false), requested(KeysSome, true)),
		vary(same, keysAre(KeysNone), keysAre(KeysSome), func(s *State) { s.Cluster = Cluster{} }),
		varyWhere(func(s State) bool { return s.Disk.Intent.Do != "" }, same, fence),
		varyWhere(planned, same, restoredByD(false), restoredByD(true), edits(restoredByD(true), newQuorumAnswers)),
	}
	return Sweep{"a board that restores a snapshot", func(f func(State)) {
		for _, base := range []func() State{blankFleet, agreedOn("a1"), agreedOn("d1"), emptied, standby, voter, stopped} {
			product(base(), dims, f)
		}
	}, []Verb{Wait, Hold, Propose, Pledge, Fence, Stop, ArchiveData, TakePlan}, []Row{Recover, FoundWaiting}}
}
