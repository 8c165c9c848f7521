package backup

import (
	"cmp"
	"fmt"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
)

// recoveryPlanText tells the owner what the recovery does, and what is lost by it. shown is the snapshot as the owner
// named it.
func recoveryPlanText(source control.RecoverySource, how control.Recovery, shown string) string {
	source, how = output.Escaped(source), output.Escaped(how)
	source.Snapshot = cmp.Or(source.Snapshot, source.SnapshotThere)
	from, lost := "its own data", "Writes that reached only other boards will be lost"
	switch {
	case source.Snapshot != nil:
		return snapshotPlanText(source, how, shown)
	case how.From != "" && source.Entry == "":
		from, lost = "snapshot "+how.From, "Writes made after that snapshot will be lost"
	case len(source.Others) > 0:
		from = fmt.Sprintf("its own data, whose raft log ends at term/index %s. For comparison, %s too", source.Entry,
			haveDataText(source.Others))
	}
	lines := []string{fmt.Sprintf("%s will create a new cluster from %s.", source.Name, from),
		source.Name + " reports: " + output.Sentence(source.Why)}
	for _, lack := range source.Lacks {
		lines = append(lines, warningText(lack))
	}
	return strings.Join(append(lines, lost+goneText(how)+"."), "\n")
}

func warningText(lack string) string { return "Warning: " + quote.Text(lack) + "." }

func goneText(how control.Recovery) string {
	if len(how.Gone) == 0 {
		return ""
	}
	return fmt.Sprintf(". Keep %s switched off, because a majority of the old voters would start the old cluster again "+
		"beside the new one", strings.Join(how.Gone, " and "))
}

// snapshotPlanText is recoveryPlanText for a snapshot: what comes back, what does not, and what gives way.
func snapshotPlanText(recoverySource control.RecoverySource, how control.Recovery, shown string) string {
	back := "This restores keys, leases, users and roles"
	if o := recoverySource.Snapshot.Origin; o != nil && o.Revoked > 0 {
		back += ", as well as the list of " + output.Count(o.Revoked, "revoked certificate")
	}
	source := "snapshot " + quote.Text(cmp.Or(shown, recoverySource.Snapshot.Name))
	if shown == cli.StandardStream {
		source = "the snapshot on " + cli.InputName
	}
	lines := []string{fmt.Sprintf("%s will create a new cluster from %s, at revision %d.", recoverySource.Name,
		source, recoverySource.Snapshot.Revision)}
	if how.From == "" {
		lines = append(lines, "That is the newest data that the fleet knows of.")
	}
	lines = append(lines, back+".")
	for _, lack := range recoverySource.Lacks {
		lines = append(lines, warningText(lack))
	}
	switch {
	case recoverySource.Replaces == "" && (len(recoverySource.Others) > 0 || recoverySource.Entry != ""):
		lines = append(lines, "The boards that still have etcd data will move it to their archives, and join the new "+
			"cluster.")
	case recoverySource.Replaces == "":
		lines = append(lines, "None of the online boards has etcd data. If an offline board has newer data than the "+
			"snapshot, switch that board on instead.")
	case recoverySource.Empty && !how.Replace:
		lines = append(lines, fmt.Sprintf("The current cluster %s has never stored a key. It will stop accepting "+
			"writes, and its data will be moved to the archive.", recoverySource.Replaces))
	default:
		lines = append(lines, fmt.Sprintf("The current cluster %s will be replaced, including everything that was "+
			"written to it. Each voter keeps that data in its archive, where \"agent salvage\" can find it later.",
			recoverySource.Replaces))
	}
	return strings.Join(append(lines,
		"The new cluster will not have the writes made after that snapshot"+goneText(how)+"."), "\n")
}

func haveDataText(boards []string) string {
	if len(boards) == 1 {
		return boards[0] + " has data"
	}
	return strings.Join(boards, " and ") + " have data"
}
