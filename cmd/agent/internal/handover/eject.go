package handover

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"muster/agent"
	"muster/agent/adopting"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/profiles"
)

// CheckEjectable asks a running agent whether there is a member to hand over, before its service is touched. Without an
// agent the data directory tells, later.
func CheckEjectable(ctx context.Context, client *control.Client) error {
	s, err := client.Status(ctx)
	if errors.Is(err, control.ErrNoAgent) {
		return nil
	}
	refused := func(why string, remedy problem.Remedy) error {
		return exit.Refuse(why, problem.NothingChanged.Remedy().Then(remedy))
	}
	switch {
	case err != nil:
		return err
	case s.Board.Role == "standby":
		return refused("this board is a standby, so it has no etcd member to eject",
			problem.EjectStandby.Remedy())
	case s.Board.Role != "voter":
		return refused("this board is not running as a voter: "+s.Board.Why,
			problem.EjectNoVoter.Remedy())
	case s.Fleet != nil && s.Fleet.Secret.Next != "":
		return refused("a secret rotation is in progress, and the ejected member's certificates would stop working "+
			"when it finishes",
			problem.EjectRotating.Remedy())
	}
	return nil
}

// Eject takes the member out of the state directory, and writes beside it what a stock etcd needs. again says that
// the last eject had the same dir, and is unfinished.
func Eject(ctx context.Context, stateDir, dir string, again bool, p *profiles.Profile, reader etcd.Subprocess) error {
	d, err := statedir.Open(stateDir)
	if errors.Is(err, statedir.ErrInUse) {
		return exit.Fail("an agent is running on this board outside the systemd service",
			"stop that agent, then run the same command again")
	}
	if err != nil {
		return err
	}
	defer d.Close()
	board, err := d.Identity()
	if err != nil {
		return err
	}
	if again {
		if placed, err := d.PlaceEjected(board, dir, adopting.DataName); err != nil {
			return err
		} else if placed {
			return d.EndEject(&board)
		}
	}
	data, err := reader.Inspect(ctx, d.Path("etcd"), statedir.BesideData()...)
	if err != nil {
		return err
	}
	own := slices.IndexFunc(data.Members, func(m etcd.Member) bool { return m.ID == data.MemberID })
	if data.State != bootstrap.DiskMember || own < 0 || d.SignatureMatch(board) != bootstrap.MatchSame {
		return exit.Refuse("this board has no etcd member to eject (hand over to plain etcd): it has no usable "+
			"member data of its own. Its agent is not running now",
			problem.EjectNoMember.Remedy())
	}
	e := adopting.Ejected{Dir: dir, Member: data.Members[own], Profile: p, RaftTiming: board.RaftTiming}
	if kept, err := d.Founding(); err == nil && e.RaftTiming == 0 {
		e.RaftTiming = bootstrap.StartRaftTiming(kept.Record.Chosen, 0)
	}
	e.BoardMemory, e.MemoryLimit = agent.MemberMemory()
	files, err := e.Files()
	if err != nil {
		return err
	}
	if err := fitFile(ctx, d.Path("etcd"), p.Etcd.Quota, reader); err != nil {
		return err
	}
	return d.Eject(&board, dir, adopting.DataName, files)
}

// fitFile defragments a loose database that nears the quota. A stock etcd compares the quota with the whole file, and
// no agent would end its alarm.
func fitFile(ctx context.Context, data string, quota int64, reader etcd.Subprocess) error {
	size, err := etcd.UsedSize(data)
	if err != nil || size*100 < min(quota, etcd.MostQuota(strconv.IntSize))*bootstrap.TightPercent {
		return err
	}
	inUse, err := etcd.SizeInUse(data)
	if err != nil || !etcd.Loose(size, inUse) {
		return err
	}
	return reader.Defragment(ctx, data)
}

// EndEject finishes an Eject that was cut off after it had moved the data.
func EndEject(stateDir string) error {
	d, err := statedir.Open(stateDir)
	if err != nil {
		return err
	}
	defer d.Close()
	board, err := d.Identity()
	if err != nil {
		return err
	}
	return d.EndEject(&board)
}

// Unfinished returns the problem of an eject or an adoption that has stopped halfway on a board where no agent can
// report it.
func Unfinished(configDir, stateDir string) problem.Problem {
	resume, adopts := statedir.Adopting(stateDir)
	// With data the adoption lacks only the agent's start. A directory that cannot be read tells nothing.
	if data, err := statedir.MemberData(stateDir); adopts && err == nil && data == "" {
		return problem.AgentCheck.Found("the adoption of this board's etcd member is not finished").
			Because(problem.AdoptResume.Remedy(resume))
	}
	return placing.UnfinishedEject(configDir)
}
