package secrets

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// secretFile is the --out of rotate and expel. The command generates the secret and stores it before it sends the
// request. So nothing that happens later can lock the owner out, and no board has to hand the secret of an expulsion to
// anybody.
type secretFile struct {
	path     string
	profile  *profiles.Profile // as in the file; nil while there is none
	text     []byte
	created  bool   // by this run of the command
	replaces string // the default profile that gets the secret in the end; "" with --out
}

func addSecretOut(cmd *cobra.Command, out *cli.OptionalFlag) {
	cmd.Flags().Var(out, "out", "save the profile with the new secret to this `FILE` (default on a laptop: "+
		"update its default profile)")
}

// openSecretFile reads the file of an earlier run. A laptop then also reaches the boards that have only its secret.
func (g *Group) openSecretFile(path string) (*secretFile, error) {
	f := &secretFile{path: path}
	if path == "" {
		return f, nil
	}
	var err error
	if f.text, err = profiles.Read(path); errors.Is(err, fs.ErrNotExist) {
		return f, nil
	} else if err != nil {
		return nil, err
	}
	if f.profile, err = profiles.Parse(path, f.text); err != nil {
		return nil, f.errExists()
	}
	return f, g.Laptop.AddSecret(f.profile.Secret)
}

func (f *secretFile) errExists() error {
	return exit.Fail(quote.Text(f.path)+" already exists, and does not contain the new secret for this operation",
		"existing files are never overwritten. Choose another file for --out")
}

// secretHeading is the file's first line. Only the same operation may use the file again, because a board that is to be
// expelled may know the secret of any other operation.
func secretHeading(former string, operation ...string) string {
	return profilefile.Origin{Former: former, Operation: strings.Join(operation, " ")}.Heading()
}

// ownSecret names the secret that the command began with. On a laptop the fleet may have left it by an earlier run.
func (g *Group) ownSecret(before control.Status) string {
	if g.Laptop.Fleet != nil || before.Fleet == nil {
		return g.Laptop.SecretName()
	}
	return before.Fleet.Secret.Name
}

// alreadyRequested reports whether an earlier run has already sent the request. It refuses a file that belongs to
// another operation.
func (f *secretFile) alreadyRequested(heading string, before control.Status, expelled []string) (bool, error) {
	if f.profile == nil {
		return false, nil
	}
	var now control.Secret
	if before.Fleet != nil {
		now = before.Fleet.Secret
	}
	name, same := f.profile.SecretName(), bytes.HasPrefix(f.text, []byte(heading))
	// A board of that name may have joined, and been lost, since the file was written.
	returned := len(now.WaitsFor) == 0 && slices.ContainsFunc(before.Boards, func(b control.BoardSeen) bool {
		return !b.Left && (slices.Contains(expelled, b.Name) || slices.Contains(expelled, b.ID))
	})
	switch {
	case now.Name == name && (!same || returned):
		return false, exit.Fail(quote.Text(f.path)+" already exists, and contains the fleet's current secret",
			"the change to that secret is complete. To change the secret again, choose a new file for --out")
	case !same:
		return false, f.errExists()
	}
	return now.Next == name || now.Name == name, nil
}

// changeSecret stores a new secret, unless the file has one, and requests the change to it.
func (g *Group) changeSecret(ctx context.Context, f *secretFile, heading string, expelled []string) error {
	if f.profile == nil {
		secret, err := profiles.NewSecret(nil)
		if err == nil {
			err = g.storeSecret(ctx, f, heading, secret)
		}
		if err != nil {
			return err
		}
	}
	err := g.Client().ChangeSecret(ctx, f.profile.Secret, expelled)
	// A board also refuses when it fails to store the secret, and may have stored it nonetheless.
	refusal := problem.Refused(err)
	untouched := refusal.ID != "" && (refusal.ID != problem.RequestRefused.ID || refusal.Remedy.Cause != "")
	if f.created && untouched {
		_ = durable.Remove(f.path) // a file that stays only holds a secret that nobody uses
	}
	return err
}

// storeSecret writes the file. On a laptop it is the owner's profile with its comments, else the board's.
func (g *Group) storeSecret(ctx context.Context, f *secretFile, heading string, secret profiles.Secret) error {
	text, err := g.profileWith(ctx, secret)
	if err == nil {
		f.text = append([]byte(heading), text...)
		f.profile, err = profiles.Parse(f.path, f.text)
	}
	give := sudo.ForCaller(g.App, f.path)
	if err == nil {
		err = durable.Create(f.path, 0o600, durable.Bytes(f.text))
	}
	if err != nil {
		f.profile = nil
		return exit.New(exit.Failed, err, "nothing was changed. Use --out to name a new file, in a directory that you "+
			"can write to")
	}
	give()
	f.created = true
	return g.Laptop.AddSecret(secret)
}

func (g *Group) profileWith(ctx context.Context, secret profiles.Secret) ([]byte, error) {
	if l := g.Laptop; l.Fleet != nil {
		return withSecret(l.ProfileText, l.Profile, secret), nil
	}
	p, _, err := profilefile.BoardProfile(ctx, g.App)
	if err != nil {
		return nil, err
	}
	return p.With(secret).ForBackup().Portable(), nil // it replaces the copy that is kept with the snapshots
}

// withSecret replaces the secret in the text of the profile p, and drops the heading of an earlier change.
func withSecret(text []byte, p *profiles.Profile, secret profiles.Secret) []byte {
	text = bytes.ReplaceAll(profiles.Text(text), []byte(p.Secret.Reveal()), []byte(secret.Reveal()))
	if first, rest, _ := bytes.Cut(text, []byte("\n")); bytes.HasPrefix(first, []byte("# The secret in this file ")) {
		text = rest
	}
	if next, err := profiles.Parse("", append([]byte("#\n"), text...)); err != nil || next.Secret != secret {
		return p.With(secret).Portable() // the secret stands in a file of its own, or in several lines
	}
	return text
}

func (g *Group) sayStored(f *secretFile) {
	if f.replaces != "" {
		fmt.Fprintf(g.Stdout, "The new secret is stored in %s until the boards use it. If this command is interrupted, "+
			"run it again.\n", quote.Text(f.path))
	} else if f.profile != nil {
		fmt.Fprintf(g.Stdout, "%s (mode 0600) contains the new secret of cluster %s. Keep the old profile too, until "+
			"the boards use the new secret.\n", quote.Text(f.path), f.profile.Cluster)
	}
}

// replacesDefault reports whether the file has to take the place of a profile that a laptop has found by itself.
func (g *Group) replacesDefault(f *secretFile) bool {
	if f.path == "" || g.Laptop.Fleet == nil || g.Laptop.ProfileFlag.Given {
		return false
	}
	next, _ := os.Stat(f.path)
	found, _ := os.Stat(g.Laptop.ProfileFlag.Text)
	return !os.SameFile(next, found)
}

// useNewProfile switches to the file, or says how to, once the fleet has its secret.
func (g *Group) useNewProfile(f *secretFile) error {
	current := g.defaultProfileFile()
	switch {
	case f.replaces != "":
		return g.installSecret(f)
	case !g.replacesDefault(f) || current == "":
		return g.Println("Use " + quote.Text(f.path) +
			" as the profile from now on. The boards already have the new secret.")
	}
	return g.Println(fmt.Sprintf("Replace this computer's profile with the new one now:\n  mv %s %s",
		quote.Text(quote.Shell(f.path)), quote.Text(quote.Shell(current))))
}

// concludeSecret completes the result of a rotation or an expulsion whose secret is in the file. last is the last state
// that a board reported.
func (g *Group) concludeSecret(f *secretFile, last control.Secret, err error) error {
	if f.profile == nil {
		return err
	}
	if err == nil {
		return g.useNewProfile(f)
	}
	failure, name := exit.Of(err), f.profile.SecretName()
	if failure.Code == exit.Timeout && last.Next != name && last.Name != name {
		failure.Hint = problem.Hint("the board that received the new secret has not passed it on, so nothing has " +
			"changed yet. Make sure that all boards that stay in the fleet are switched on, and run the same command again")
	}
	if wholefile.Exists(f.path) && f.replaces != "" {
		failure.Hint = failure.Hint.Then(problem.Note("your profile still has the old secret. Keep " +
			quote.Text(f.path) +
			", and run the same command again to update it"))
	} else if wholefile.Exists(f.path) {
		failure.Hint = failure.Hint.Then(problem.Note("keep both profiles, because the fleet may still change to the secret in " +
			quote.Text(f.path)))
	}
	return failure
}
