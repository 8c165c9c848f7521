package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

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
	for _, field := range strings.Fields(complaint) {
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
	id, err := numberOf(member)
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
