package profilefile

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"muster/cmd/agent/internal/cli"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/profiles"
)

// newFleet is the record that "agent init" leaves beside a profile, and that is deleted once this computer has seen the
// fleet's cluster. Only while it exists may new boards create a cluster. Otherwise blank boards could create a second,
// empty one while the fleet is switched off.
//
// People back up the profile's folder right after creating it, so a copy of the record must not count. The record
// therefore describes its own file: a copy has another inode, or was written at another time.
//
// The record also counts the cards that may create the cluster. One that only counts, for --bootstrap, has no inode.
type newFleet struct {
	About   string    `json:"about"`
	Secret  string    `json:"secret_name"`
	Inode   uint64    `json:"inode"`
	Written time.Time `json:"written"`
	Cards   int       `json:"cards,omitempty"`
	Terms   string    `json:"terms,omitempty"` // of those cards
	Names   []string  `json:"names,omitempty"` // the host names that cards have got
}

// writingTime allows for a coarse file system clock, and for a busy computer.
const writingTime = 10 * time.Second

// Beside returns the path of a record that belongs to a profile. It follows links, so that all names of the profile
// share the record.
func Beside(profile, suffix string) string {
	if target, err := filepath.EvalSymlinks(profile); err == nil {
		profile = target
	}
	return profile + suffix
}

// ViaPath returns the path of the record that names the ssh host of a profile's fleet.
func ViaPath(profile string) string { return Beside(profile, ".via") }

// NewFleetPath returns the path of the record that lets the boards of a profile create a cluster.
func NewFleetPath(profile string) string { return Beside(profile, ".bootstrap") }

// RecordNewFleet records that the profile at this path has just been made on this computer.
func RecordNewFleet(profile string, p *profiles.Profile) error {
	return writeNewFleet(profile, newFleet{Secret: p.SecretName()}, true)
}

// writeNewFleet does not use durable.Replace, because a profile may be on FAT, which refuses to change a file's mode.
func writeNewFleet(profile string, record newFleet, isNew bool) error {
	path := NewFleetPath(profile)
	part := path + durable.Temporary
	if err := durable.Remove(part); err != nil {
		return err
	}
	err := durable.Create(part, 0o600, func(f *os.File) error {
		var stat unix.Stat_t
		if err := unix.Fstat(int(f.Fd()), &stat); err != nil {
			return err
		}
		record.About = "New boards may create the cluster. Muster deletes this file once it has seen that cluster."
		if record.Written = time.Now(); isNew {
			record.Inode = stat.Ino
		}
		return json.NewEncoder(f).Encode(record)
	})
	if err != nil {
		return err
	}
	return durable.Rename(part, path)
}

// termsOf tells apart the profiles whose boards cannot create a cluster together.
func termsOf(p *profiles.Profile) string {
	return fmt.Sprintf("boards: %d, voters: %d", p.Boards, p.Voters)
}

// PreparedCards returns how many cards may create a cluster with p, which comes from the profile at this path.
func PreparedCards(profile string, p *profiles.Profile) int {
	if record, ok := readNewFleet(NewFleetPath(profile), p); ok && record.Terms == termsOf(p) {
		return record.Cards
	}
	return 0
}

// CountCard adds one to PreparedCards. It does not change whether the fleet is new.
func CountCard(profile string, p *profiles.Profile) error {
	record := newFleet{Secret: p.SecretName(), Cards: PreparedCards(profile, p) + 1, Terms: termsOf(p)}
	names, isNew := CardNames(profile, p)
	record.Names = names
	return writeNewFleet(profile, record, isNew)
}

// CardNames returns the host names that the cards of a new fleet have got, and [IsNewFleet].
func CardNames(profile string, p *profiles.Profile) (names []string, isNew bool) {
	if !IsNewFleet(profile, p) {
		return nil, false
	}
	record, _ := readNewFleet(NewFleetPath(profile), p)
	return record.Names, true
}

// KeepCardNames replaces those names. It does nothing unless the fleet is new.
func KeepCardNames(profile string, p *profiles.Profile, names []string) error {
	record, ok := readNewFleet(NewFleetPath(profile), p)
	if !ok || !IsNewFleet(profile, p) {
		return nil
	}
	record.Names = names
	return writeNewFleet(profile, record, true)
}

// IsNewFleet reports whether "agent init" made this profile on this computer, and no cluster has been seen since. A
// record that cannot be read does not count.
func IsNewFleet(profile string, p *profiles.Profile) bool {
	path := NewFleetPath(profile)
	record, ok := readNewFleet(path, p)
	var stat unix.Stat_t
	if !ok || unix.Stat(path, &stat) != nil || stat.Ino != record.Inode {
		return false
	}
	// No copying program can preserve the time of the inode's last change.
	return time.Unix(stat.Ctim.Unix()).Sub(record.Written).Abs() <= writingTime
}

// readNewFleet reports false unless the file is a record for the profile's secret.
func readNewFleet(path string, p *profiles.Profile) (record newFleet, ok bool) {
	text, err := profiles.Read(path)
	return record, err == nil && json.Unmarshal(text, &record) == nil && record.Secret == p.SecretName()
}

// recordsOf returns the records of the laptop's fleet. The command may have been given a copy of the default profile, so
// the record of that one counts too.
func recordsOf(a *cli.App) (paths []string) {
	if a.Laptop.Profile == nil {
		return nil
	}
	for _, profile := range []string{a.Laptop.ProfileFlag.Text, NamedByEnvironment(a), Saved(a)} {
		if _, ok := readNewFleet(NewFleetPath(profile), a.Laptop.Profile); ok {
			paths = append(paths, NewFleetPath(profile))
		}
	}
	return paths
}

// AwaitsCluster reports whether SawCluster has anything to do.
func AwaitsCluster(a *cli.App) bool { return len(recordsOf(a)) > 0 }

// SawCluster records that the laptop's fleet has a cluster.
func SawCluster(a *cli.App) {
	for _, path := range recordsOf(a) {
		if err := durable.Remove(path); err != nil {
			a.Note(fmt.Sprintf("warning: cannot record that the cluster exists: %v. Delete %s, or boards that you add "+
				"while the fleet is off could create a second cluster", err, quote.Text(path)))
		}
	}
}
