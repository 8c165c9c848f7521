package adopting

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/systemd"
)

// Unfit is an error that says why a server cannot be adopted, and what helps.
type Unfit struct {
	Why, Hint string
	Cause     string // a code that stays when the words change
}

func (u *Unfit) Error() string { return u.Why }

func unfit(why string, remedy problem.Remedy) error {
	return &Unfit{Why: why, Hint: remedy.String(), Cause: remedy.Cause}
}

// Inspect finds out all that [Refusal] and [Notes] need, and changes nothing. unfinished is the journal of an adoption
// of this server that was interrupted, or nil.
func Inspect(ctx context.Context, s Server, unfinished *Journal, reader etcd.Subprocess) (f Facts, err error) {
	switch {
	case unfinished != nil && (s.PID == 0 || s.fenced()):
		f = unfinished.facts()
		f.Stopped = unfinished.Server.PID == 0
	case s.PID == 0:
		f, err = inspectStopped(ctx, s, reader)
	default:
		f, err = inspectRunning(ctx, s, unfinished)
	}
	if err != nil {
		return f, err
	}
	f.Server = s
	if path, lost, _ := programOf(procDir(s.PID)); lost {
		f.lostProgram = path
	}
	db, err := os.Stat(s.stock().Database())
	if err != nil {
		return f, fmt.Errorf("cannot access the member's database: %w", err)
	}
	f.Size = db.Size()
	if s.Unit != "" {
		unit, err := systemd.ReadForeign(ctx, s.Unit)
		if err != nil {
			return f, err
		}
		f.RequiredBy = unit.RequiredBy
	}
	return f, nil
}

func inspectStopped(ctx context.Context, s Server, reader etcd.Subprocess) (Facts, error) {
	if s.fenced() {
		return Facts{}, unfit("the member in "+s.Data+" has already been adopted, and the data in "+s.Kept()+" is out of date",
			problem.SeeCluster.Remedy())
	}
	d, err := reader.Inspect(ctx, s.Data)
	switch {
	case err != nil:
		return Facts{}, err
	case d.State != bootstrap.DiskMember:
		return Facts{}, unfit(strings.TrimSuffix(s.Data+" does not contain the data of an etcd member: "+d.Why, ": "),
			problem.AdoptWhichData.Remedy())
	case d.InUse:
		return Facts{}, unfit("a program that embeds etcd, or a server in a container, is using "+s.Data,
			problem.AdoptDataInUse.Remedy())
	}
	f := Facts{Own: d.MemberID, Cluster: d.ClusterID, Members: d.Members, Stopped: true}
	if etcd.WritesV2(d.Version) {
		if list, _, err := s.stock().Members(); err == nil {
			advertised := f.own().ClientURLs
			f.Members = list.Members
			for i, m := range f.Members {
				if m.ID == f.Own && len(m.ClientURLs) == 0 { // only a snapshot file gives them to this list
					f.Members[i].ClientURLs = advertised
				}
			}
		}
	}
	f.NeedsLogin, err = s.stock().NeedsLogin()
	return f, err
}

func inspectRunning(ctx context.Context, s Server, unfinished *Journal) (Facts, error) {
	if strings.HasPrefix(s.ClientURL, "https:") && !s.ejected() {
		return Facts{}, unfit("the etcd server on this board uses https with its own certificate, which this fleet's "+
			"boards do not have", problem.AdoptByMigration.Remedy())
	}
	if strings.HasPrefix(s.ClientURL, "unix") {
		return Facts{}, unfit("the etcd server on this board listens only on the Unix socket "+s.ClientURL+", but the "+
			"agent can listen only on network addresses", problem.AdoptByMigration.Remedy())
	}
	if !sameFile(s.Data, filepath.Join(procDir(s.PID), "root", s.Data)) {
		return Facts{}, unfit(fmt.Sprintf("the etcd server (process %d) runs in a container, or its data directory "+
			"%s no longer exists", s.PID, s.Data), problem.AdoptContainer.Remedy())
	}
	f, err := Ask(ctx, s)
	if err == nil && (f.NeedsLogin || !Together(f)) {
		return f, nil
	}
	// Once other boards have gone ahead this server may have no quorum, and then only its files tell who they are.
	list, own, unreadable := s.stock().Members()
	stored := Facts{Own: own, Cluster: list.ClusterID, Members: list.Members, Begun: true}
	if unreadable == nil && len(adoptedPeers(ctx, stored)) > 0 {
		if view, err := viewOf(ctx, stored.own()); err == nil && etcd.WritesV2(view.Version) {
			stored.Members = view.List.Members // with names
			return stored, nil
		}
	}
	if unfinished != nil && unfinished.Together && (err != nil || len(f.Said) < len(f.Members)) {
		return unfinished.facts(), nil
	}
	switch {
	case err != nil || !etcd.WritesV2(f.Said[f.Own].Version):
		return f, err
	case unreadable != nil:
		return f, unfit(unreadable.Error(), problem.AdoptListUnreadable.Remedy())
	case !slices.EqualFunc(f.Members, list.Members, func(a, b etcd.Member) bool {
		return a.ID == b.ID && a.Learner == b.Learner
	}):
		return f, unfit("the member list in "+s.Data+" differs from the one that the server reports",
			problem.AdoptListChanged.Remedy().Or(problem.AdoptByMigration.Remedy()))
	}
	return f, nil
}

func (f Facts) own() etcd.Member {
	for _, m := range f.Members {
		if m.ID == f.Own {
			return m
		}
	}
	return etcd.Member{}
}

func viewOf(ctx context.Context, m etcd.Member) (view etcd.PeerView, err error) {
	err = errors.New("the etcd member has no peer URL, so Muster cannot contact it")
	for _, url := range m.PeerURLs {
		if view, err = etcd.ViewOf(ctx, url); err == nil {
			break
		}
	}
	return view, err
}

// adoptedPeers asks the other members on their peer ports, and returns the answers of those that run the agent's
// version of etcd.
func adoptedPeers(ctx context.Context, f Facts) []etcd.PeerView {
	views := make([]etcd.PeerView, len(f.Members))
	var asking sync.WaitGroup
	for i, m := range f.Members {
		if m.ID != f.Own {
			asking.Go(func() { views[i], _ = viewOf(ctx, m) }) // one that does not answer is not known to be adopted
		}
	}
	asking.Wait()
	return slices.DeleteFunc(views, func(v etcd.PeerView) bool {
		return v.List.ClusterID != f.Cluster || !current(v)
	})
}

func current(v etcd.PeerView) bool { return etcd.Minor(v.Version) >= etcd.Minor(etcd.Version()) }

// SaveSnapshot writes a snapshot of the cluster to a file, in etcdctl's format.
func SaveSnapshot(ctx context.Context, s Server, path string) error {
	c, err := s.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	part, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".part")
	if err != nil {
		return err
	}
	_, err = c.SaveSnapshot(ctx, part)
	if err = errors.Join(err, part.Close()); err == nil {
		err = durable.Place(part.Name(), path)
	}
	if err != nil {
		return errors.Join(err, durable.Remove(part.Name()))
	}
	return nil
}
