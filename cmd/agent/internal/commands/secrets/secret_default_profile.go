package secrets

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/profiles"
)

// defaultProfileFile returns the profile that a laptop has found by itself, or "". It follows links, because the file
// behind a link would otherwise keep the old secret.
func (g *Group) defaultProfileFile() string {
	// Whoever uses secret_file does not want the secret in the profile, which may be under version control.
	if g.Laptop.Fleet == nil || g.Laptop.ProfileFlag.Given || g.Laptop.Profile.SecretFile != "" {
		return ""
	}
	path, err := filepath.EvalSymlinks(g.Laptop.ProfileFlag.Text)
	if info, statErr := os.Stat(path); err != nil || statErr != nil || !info.Mode().IsRegular() {
		return ""
	}
	return path
}

// chooseSecretFile opens the file of --out. Without that flag, the new secret is saved beside the default profile until
// the fleet uses it. The name depends on the operation, so a repeated command finds its file, and the file of an
// abandoned operation does not block another one.
func (g *Group) chooseSecretFile(out cli.OptionalFlag, operation ...string) (*secretFile, error) {
	profile := g.defaultProfileFile()
	if out.Given || profile == "" {
		return g.openSecretFile(out.Text)
	}
	sum := sha256.Sum256([]byte(secretHeading(g.Laptop.SecretName(), operation...)))
	f, err := g.openSecretFile(fmt.Sprintf("%s%s%x", profile, profilefile.PendingInfix, sum[:4]))
	if err != nil {
		return nil, err
	}
	isFile := func(s profilefile.PendingSecret) bool { return s.Path == f.path }
	if f.profile != nil && !slices.ContainsFunc(profilefile.PendingSecrets(profile, g.Laptop.Profile), isFile) {
		return nil, f.errExists()
	}
	f.replaces = profile
	return f, nil
}

// dropIfOvertaken removes the file of an abandoned rotation, once the boards are committed to another secret.
func (f *secretFile) dropIfOvertaken(s control.Status) error {
	if f.replaces == "" || f.profile == nil || f.otherNext(s) == "" || s.Fleet.Secret.Phase == control.SecretComing ||
		s.Fleet.Secret.Name == f.profile.SecretName() {
		return nil
	}
	f.profile, f.text = nil, nil
	return durable.Remove(f.path)
}

// installSecret puts the new secret into the default profile, once the fleet uses it.
func (g *Group) installSecret(f *secretFile) error {
	old := f.replaces + ".old-" + g.Laptop.SecretName()
	give := sudo.ForCaller(g.App, old)
	if err := f.install(g.Laptop.Profile.Secret, old); err != nil {
		return exit.New(exit.Failed, fmt.Errorf("the fleet has the new secret, but %s could not be updated: %w",
			quote.Text(f.replaces), err), "fix that and run the same command again, or use "+quote.Text(f.path)+
			" as the fleet's profile from now on")
	}
	give()
	return g.Println(fmt.Sprintf("Saved the new secret in %s, and kept the old profile as %s.\n"+
		"Also replace the copy of the profile that you keep with your backups.",
		quote.Text(f.replaces), quote.Text(filepath.Base(old))))
}

// install reads the profile again, because the user may have edited it since the operation began. Both secrets are on
// the disk after every step.
func (f *secretFile) install(former profiles.Secret, old string) error {
	text, err := profiles.Read(f.replaces)
	if err != nil {
		return err
	}
	current, err := profiles.Parse(f.replaces, text)
	switch {
	case err != nil:
		return err
	case current.Secret == f.profile.Secret: // the same command has finished in another terminal
		return durable.Remove(f.path)
	case current.Secret != former:
		return fmt.Errorf("its secret was changed while this command ran")
	}
	if err := durable.Replace(old, 0o600, durable.Bytes(text)); err != nil {
		return err
	}
	heading, _, _ := strings.Cut(string(f.text), "\n")
	text = append([]byte(heading+"\n"), withSecret(text, current, f.profile.Secret)...)
	err = durable.Replace(f.replaces, 0o600, func(file *os.File) error {
		var was unix.Stat_t
		if unix.Stat(f.replaces, &was) == nil {
			_ = file.Chown(int(was.Uid), int(was.Gid)) // matters under sudo, and fails on file systems without owners
		}
		return durable.Bytes(text)(file)
	})
	if err != nil {
		return err
	}
	return durable.Remove(f.path)
}
