package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/bootstrap"
)

// alarmsIn finds the alarms among what a member complains of (etcd v3.7.5
// server/etcdserver/api/v3rpc/maintenance.go, Status): each is an AlarmMember as text,
// "memberID:123 alarm:NOSPACE". Between fields protobuf puts one space or two, and
// leaves out an ID of zero: that alarm is our own fence. To ask for them with their
// types would be an entry in everybody's log each time.
//
// of is the member, hex, for which the graver one was raised, the lowest of several, so
// that all boards name the same; "" none.
func alarmsIn(complaints []string) (alarms bootstrap.Alarms, of string) {
	for _, c := range complaints {
		member, kind := parseAlarm(c)
		switch kind {
		case pb.AlarmType_NOSPACE.String():
			if member != "" {
				if alarms&bootstrap.AlarmCorrupt == 0 {
					of = lower(of, hexOf(member))
				}
				alarms |= bootstrap.AlarmSpace
			}
		case pb.AlarmType_CORRUPT.String():
			if alarms&bootstrap.AlarmCorrupt == 0 {
				of = ""
			}
			alarms, of = alarms|bootstrap.AlarmCorrupt, lower(of, hexOf(member))
		}
	}
	return alarms, of
}

// parseAlarm returns the decimal member ID and the kind of an alarm in a member's status; "" for what is missing.
func parseAlarm(complaint string) (member, kind string) {
	for field := range strings.FieldsSeq(complaint) {
		switch name, value, _ := strings.Cut(field, ":"); name {
		case "memberID":
			member = value
		case "alarm":
			kind = value
		}
	}
	return member, kind
}

// fullMembers returns the members, in hex and sorted, for which NOSPACE stands. The fence is not among them.
func fullMembers(complaints []string) (members []string) {
	for _, c := range complaints {
		if member, kind := parseAlarm(c); kind == pb.AlarmType_NOSPACE.String() && hexOf(member) != "" {
			members = append(members, hexOf(member))
		}
	}
	slices.Sort(members)
	return members
}

// ClearAlarm clears one kind of alarm of one member, which need not be listed any more. All other alarms stay, and it
// refuses to lift the fence. Repeating it is no error.
func (c *Client) ClearAlarm(ctx context.Context, member string, kind bootstrap.Alarms) error {
	id, err := parseID(member)
	if err != nil {
		return fmt.Errorf("cannot clear the etcd alarm of %w", err)
	}
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: id}
	switch {
	case kind == bootstrap.AlarmCorrupt:
		request.Alarm = pb.AlarmType_CORRUPT
	case kind != bootstrap.AlarmSpace:
		return fmt.Errorf("internal error (a bug to report): cannot clear an alarm of member %s: %d is not a single "+
			"alarm type", member, kind)
	case id == fenceMember:
		return errors.New("cannot clear NOSPACE of member 0: Muster raised that alarm on purpose, to block writes " +
			"while the cluster is being replaced")
	default:
		request.Alarm = pb.AlarmType_NOSPACE
	}
	return c.alarm(ctx, fmt.Sprintf("clear %s of member %s", request.Alarm, member), request)
}

// lower is the lower of two IDs of which either may be none.
func lower(a, b string) string {
	if a == "" || b != "" && (len(b) < len(a) || len(b) == len(a) && b < a) {
		return b
	}
	return a
}

// hexOf is a decimal ID the way etcdctl prints it; "" if it is not a number.
func hexOf(decimal string) string {
	id, err := strconv.ParseUint(decimal, 10, 64)
	if err != nil {
		return ""
	}
	return bootstrap.FormatID(id)
}

// fenceMember marks our own alarm: no member has this ID, and etcd raises an
// alarm for lack of space under the ID of the member that lacks it.
const fenceMember = 0

// Fence makes the cluster refuse writes: puts, transactions with a put, and new
// leases fail on every member ("database space exceeded"), from one place of the
// log on. Deletions and changes of the membership still go. It outlives restarts,
// until Unfence or "etcdctl alarm disarm". Repeating it is no error.
func (c *Client) Fence(ctx context.Context) error {
	return c.alarm(ctx, "block writes to the cluster",
		&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: fenceMember, Alarm: pb.AlarmType_NOSPACE})
}

// Unfence ends Fence. An alarm of a member that is really full stays.
func (c *Client) Unfence(ctx context.Context) error {
	return c.alarm(ctx, "unblock writes to the cluster",
		&pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: fenceMember, Alarm: pb.AlarmType_NOSPACE})
}

func (c *Client) alarm(ctx context.Context, what string, request *pb.AlarmRequest) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	// clientv3 can only list and disarm.
	if _, err := pb.NewMaintenanceClient(c.c.ActiveConnection()).Alarm(ctx, request); err != nil {
		return fmt.Errorf("%s: %w", what, clientv3.ContextError(ctx, err))
	}
	return nil
}

// Fenced says whether Fence is in force. The question goes through the log, so a
// quorum agrees with the answer.
func (c *Client) Fenced(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	r, err := c.c.AlarmList(ctx)
	if err != nil {
		return false, fmt.Errorf("cannot list alarms: %w", err)
	}
	return slices.ContainsFunc(r.Alarms, func(a *pb.AlarmMember) bool {
		return a.GetMemberID() == fenceMember && a.GetAlarm() == pb.AlarmType_NOSPACE
	}), nil
}
