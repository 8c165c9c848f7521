package etcd

import (
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"muster/bootstrap"
)

func TestClearAlarmLeavesAllOthers(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	for _, r := range []*pb.AlarmRequest{
		{MemberID: fenceMember, Alarm: pb.AlarmType_NOSPACE}, {MemberID: 0xa, Alarm: pb.AlarmType_NOSPACE},
		{MemberID: 0xb, Alarm: pb.AlarmType_NOSPACE}, {MemberID: 0xa, Alarm: pb.AlarmType_CORRUPT},
	} {
		r.Action = pb.AlarmRequest_ACTIVATE
		if _, err := pb.NewMaintenanceClient(c.c.ActiveConnection()).Alarm(soon(t), r); err != nil {
			t.Fatal(err)
		}
	}
	const space, corrupt = bootstrap.AlarmSpace, bootstrap.AlarmCorrupt
	for _, step := range []struct {
		member     string
		kind, left bootstrap.Alarms
		refused    bool
		full       []string
	}{
		{"0", space, space | corrupt, true, []string{"a", "b"}},
		{"a", space | corrupt, space | corrupt, true, []string{"a", "b"}},
		{"a", space, space | corrupt, false, []string{"b"}},
		{"a", space, space | corrupt, false, []string{"b"}},
		{"a", corrupt, space, false, []string{"b"}},
		{"b", space, 0, false, nil},
	} {
		if err := c.ClearAlarm(soon(t), step.member, step.kind); (err != nil) != step.refused {
			t.Errorf("%+v: %v", step, err)
		}
		s, err := c.Status(soon(t), cs[0].ClientURL)
		if err != nil || s.Alarms != step.left || !slices.Equal(fullMembers(s.Errors), step.full) {
			t.Errorf("%+v: %q are left, %v", step, s.Errors, err)
		}
		if fenced, err := c.Fenced(soon(t)); err != nil || !fenced {
			t.Errorf("%+v: fenced %v, %v", step, fenced, err)
		}
	}
}
