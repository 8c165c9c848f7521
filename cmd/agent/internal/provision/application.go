package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/internal/settings"
	"muster/internal/spelling"
	"muster/profiles"
)

// applications are those that the package can set up, with the settings that their recipes need in a new profile.
var applications = map[string]func(*profiles.NewOptions){
	// Rollouts wait until Patroni's member has caught up.
	"postgresql": func(o *profiles.NewOptions) { o.Checks = []string{"http://127.0.0.1:8008/read-only?lag=100MB"} },
	// MetalLB gossips on Muster's default port, and a rollout cannot change that port later.
	"k3s": func(o *profiles.NewOptions) { o.GossipPort = 7947 },
}

// CheckApplication fails unless Muster can set up the application.
func CheckApplication(name string) error {
	if applications[name] != nil {
		return nil
	}
	known := slices.Sorted(maps.Keys(applications))
	return exit.Usage("use "+strings.Join(known, " or "), "unknown application %q%s", name, spelling.Suggest(name, known))
}

// AddApplicationSettings adds what the application's recipe needs to the options of a new profile.
func AddApplicationSettings(o *profiles.NewOptions, name string) error {
	if err := CheckApplication(name); err != nil {
		return err
	}
	applications[name](o)
	return nil
}

// ApplicationPath returns the path of the file that names the application of a profile's fleet.
func ApplicationPath(profile string) string { return profilefile.Beside(profile, ".application") }

// Application returns the application that is recorded beside the laptop's profile, or "".
func Application(a *cli.App) (string, error) {
	if !isFile(a.Laptop.ProfileFlag.Text) {
		return "", nil
	}
	path := ApplicationPath(a.Laptop.ProfileFlag.Text)
	text, err := profiles.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("cannot read which application the fleet runs: %w", err)
	}
	record := settings.Parse(string(profiles.Text(text)))
	name, cluster := record["application"], record["cluster"]
	if cluster != "" && cluster != a.Laptop.Profile.Cluster {
		return "", nil // another fleet's profile has taken the place of the one that the record belongs to
	}
	if cluster == "" || CheckApplication(name) != nil {
		return "", exit.Usage("correct that file, or delete it if new boards need no application",
			"%s does not name an application that this version of Muster can set up", quote.Text(path))
	}
	return name, nil
}

// RememberApplication records the application beside the laptop's profile, so that later boards get it too.
func RememberApplication(a *cli.App, name string) error {
	profile := a.Laptop.ProfileFlag.Text
	if !isFile(profile) {
		return errors.New("the profile is not a file, so nothing can be recorded beside it")
	}
	defer sudo.ForCaller(a, ApplicationPath(profile))()
	return RecordApplication(profile, a.Laptop.Profile.Cluster, name)
}

// RecordApplication records the application beside the profile at this path. The name "" removes the record.
func RecordApplication(profile, cluster, name string) error {
	if name == "" {
		return durable.Remove(ApplicationPath(profile))
	}
	record := settings.Values{"application": name, "cluster": cluster}
	return durable.Replace(ApplicationPath(profile), 0o600, durable.Bytes([]byte(record.String())))
}

func isFile(profile string) bool {
	info, err := os.Stat(profile)
	return profile != cli.StandardStream && err == nil && info.Mode().IsRegular()
}
