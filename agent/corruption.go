package agent

import (
	"cmp"
	"context"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// hashTarget says whose hashes the decision needs. serving is the number of other members that work.
func (f *fleet) hashTarget(s bootstrap.State, serving int) monitor.HashTarget {
	return monitor.HashTarget{Cluster: s.Disk.Cluster, Members: bootstrap.ToCompare(s), Files: f.certificates.node(),
		Serving: serving}
}

// clearCorrupt clears the alarm of one member. etcd names member 0 if it finds no majority.
func clearCorrupt(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	return c.ClearAlarm(ctx, cmp.Or(out.action.Target, "0"), bootstrap.AlarmCorrupt)
}
