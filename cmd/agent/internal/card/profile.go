package card

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/profiles"
)

func isProfile(name string) bool { return slices.Contains(placing.ProfileNames, strings.ToLower(name)) }

func isImportedProfile(name string) bool { return matches("muster.y*"+placing.Imported, name) }

func (c Card) hasImportedProfile() bool { return len(c.matching(isImportedProfile)) > 0 }

// nextProfile returns the file that the board will import, or "".
func (c Card) nextProfile() string {
	if i := slices.IndexFunc(placing.ProfileNames, c.has); i >= 0 {
		return c.named(placing.ProfileNames[i])
	}
	return ""
}

var clusterLine = regexp.MustCompile(`(?m)^cluster:[ \t]*["']?([A-Za-z0-9-]+)["']?[ \t\r]*(#.*)?$`)

// clusterIn returns the cluster that a profile names, or "". The profile may be invalid, or of a newer version.
func clusterIn(text string) string {
	if p, err := profiles.ParseSettings(profileFile, []byte(text)); err == nil {
		return p.Cluster
	}
	masked, _ := profiles.MaskSecrets(profiles.Text([]byte(text)))
	if found := clusterLine.FindSubmatch(masked); found != nil {
		return string(found[1])
	}
	return ""
}

// otherCluster returns a cluster besides own that one of these files names, or "".
func (c Card) otherCluster(own string, names ...string) string {
	for _, name := range names {
		if cluster := clusterIn(c.text(name)); cluster != "" && !strings.EqualFold(cluster, own) {
			return cluster
		}
	}
	return ""
}

// checkCluster refuses a used card of another cluster. What the board has imported counts before what waits for it.
func (c Card) checkCluster(own string) error {
	names := c.matching(isImportedProfile)
	if len(names) == 0 && c.mayHoldData() {
		names = c.matching(isProfile)
	}
	other := c.otherCluster(own, names...)
	if other == "" {
		return nil
	}
	return exit.Refuse(fmt.Sprintf("the card at %s has been used and belongs to cluster %s, but your profile is for "+
		"cluster %s", c.Dir, other, own), problem.CardIsOfOtherCluster.Remedy())
}

// keepsProfile is true if a new profile could undo the fleet's settings: a member takes it for a later edit of its own.
func (c Card) keepsProfile(want Contents) bool { return want.MayBeOutdated && c.hasImportedProfile() }

func (ch *Changes) putProfile(want Contents) {
	c := ch.card
	if other := c.otherCluster(want.Profile.Cluster, c.nextProfile()); other != "" {
		outcome := "It will be replaced with the profile of cluster " + want.Profile.Cluster + "."
		if c.keepsProfile(want) {
			outcome = "Delete that file."
		}
		ch.Warnings = append(ch.Warnings, fmt.Sprintf("The %s on this card is for cluster %s. %s", c.nextProfile(),
			other, outcome))
	}
	step := "write muster.yaml, the profile with the fleet's secret"
	switch {
	case c.keepsProfile(want):
		ch.notes = append(ch.notes, "No profile is written, so this card's board keeps the profile that it has. The "+
			"fleet's current settings are unknown, and your profile could undo them. To replace it, run this "+
			"command while the cluster is running, or copy a profile to the card as muster.yaml.")
		return
	case c.hasImportedProfile():
		step += ". It replaces the board's profile, including any settings of its own, such as network.cidr"
	case c.mayHoldData():
		step += ". It replaces the board's profile, if it has one"
	}
	ch.put(profileFile, string(want.ProfileText), step)
}

// profileMistakes returns why the board would not import the profile that waits for it, or nil.
func (c Card) profileMistakes() error {
	name := c.nextProfile()
	if name == "" {
		return nil
	}
	text := []byte(c.text(name))
	p, err := profiles.ParseSettings(name, text)
	switch {
	case err != nil:
		return err
	case p.SecretFile == "":
		_, err = profiles.Parse(name, text)
		return err
	case !path.IsAbs(p.SecretFile) || strings.HasPrefix(path.Clean(p.SecretFile), "/boot/firmware/"):
		return errors.New("secret_file points to the boot partition, which is not a safe place for a secret")
	}
	return nil // the secret is in a file on the board, which cannot be checked from here
}

// MayBootstrapLike reports whether the card has already been given a profile with which it may create p's cluster.
func (c Card) MayBootstrapLike(p *profiles.Profile) bool {
	name := c.nextProfile()
	has, err := profiles.Parse(name, []byte(c.text(name)))
	if imported := c.matching(isImportedProfile); name == "" && len(imported) > 0 {
		has, err = profiles.ParseSettings(imported[0], []byte(c.text(imported[0]))) // its secret is overwritten
	} else if err == nil && has.SecretName() != p.SecretName() {
		return false
	}
	return err == nil && has.Founding != profiles.FoundingNever && has.Cluster == p.Cluster && has.Boards == p.Boards &&
		has.Voters == p.Voters
}
