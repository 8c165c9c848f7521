package card

import (
	"io/fs"
	"regexp"
	"strings"

	"muster/packaging"
)

// The script muster-replica in the PostgreSQL setup of 0.4.0 can delete the last copy of the database. Owners copied
// that setup by hand and may have edited it, so only the script is replaced. Today's takes the same arguments.
const (
	oldReplicaHash    = "28a4c030c774b71ce7ffb3eba567fb7621fb28269f281c3736527f6fce105499"
	oldReplicaDeletes = `rm -rf "$data.stale"`
)

var replicaScript = regexp.MustCompile(
	`(?ms)^( *)save /usr/local/sbin/muster-replica 755 root <<'END'(\r?\n)(.*?)^ *END\r?$`)

// withCurrentReplicaScript replaces the script of 0.4.0, unless the owner has edited it or jinja would change the new
// one.
func withCurrentReplicaScript(text string) (string, error) {
	at := replicaScript.FindStringSubmatchIndex(text)
	if at == nil || isTemplate(text) {
		return text, nil
	}
	indent, newline, script := text[at[2]:at[3]], text[at[4]:at[5]], text[at[6]:at[7]]
	plain := strings.ReplaceAll(newline+script, newline+indent, newline)
	plain = strings.ReplaceAll(plain[len(newline):], newline, "\n")
	if hash, _, _ := digest(strings.NewReader(plain)); hash != oldReplicaHash {
		return text, nil
	}
	current, err := fs.ReadFile(packaging.CardFiles, "applications/muster-replica")
	return text[:at[6]] + strings.ReplaceAll(indented(string(current), indent), "\n", newline) + text[at[7]:], err
}

// replicaWarnings says where the old script remains once the card's user-data has become text.
func (c Card) replicaWarnings(text string) (all []string) {
	if strings.Contains(text, oldReplicaDeletes) {
		all = append(all, "user-data has the PostgreSQL setup of Muster 0.4.0, whose script muster-replica can delete "+
			"the last copy of the database. It has been edited, so it is not replaced. Remove that setup from "+
			"bootcmd, run this command with --application postgresql, and repeat your edits.")
	}
	if strings.Contains(c.text(userData), oldReplicaDeletes) && c.mayHoldData() {
		all = append(all, "If this card has already set up PostgreSQL, its board still has the script of Muster "+
			`0.4.0, which can delete the last copy of the database. Follow "Update the script on older SD cards" in `+
			"docs/recipes/cards.md.")
	}
	return all
}
