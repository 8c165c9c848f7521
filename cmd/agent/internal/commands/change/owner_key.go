package change

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"aead.dev/minisign"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/regular"
)

// keyOptions say where the owner's private key and its passphrase are.
type keyOptions struct{ key, passphraseFile string }

func (o *keyOptions) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.key, "key", "", "the `FILE` with your signing key (default: \"~/.config/muster/owner.key\")")
	f.StringVar(&o.passphraseFile, "passphrase-file", "",
		"read the key's passphrase from the first line of `FILE`, or of standard input for -")
}

func (g *Group) ownerCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "owner",
		Short: "Create the key that signs fleet-wide upgrades and reboots",
	}, g.ownerNewCommand())
}

func (g *Group) ownerNewCommand() *cobra.Command {
	var o keyOptions
	var plain bool
	cmd := &cobra.Command{
		Use:   "new",
		Short: "Create a signing key, and print the line to add to the profile",
		Long: `Creates a key pair in minisign's format, and prints the owner_keys line for the
boards' profile. The public key is saved beside the private one, with the
extension .pub. Existing files are never overwritten.

Anyone who has the private key can become root on all boards, so run this on
your own computer. A key with a passphrase needs 1 GiB of memory whenever it is
created or used.`,
		Example: `  agent owner new
  agent owner new --key /media/stick/spare.key`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if plain && o.passphraseFile != "" {
				return exit.Usage("leave one of them out",
					"--no-passphrase and --passphrase-file cannot be used together")
			}
			return g.newOwnerKey(cmd.Context(), o, plain)
		},
	}
	o.add(cmd)
	cmd.Flags().BoolVar(&plain, "no-passphrase", false, "store the private key unencrypted")
	return cmd
}

// keyPath returns the private key's file.
func (g *Group) keyPath(o keyOptions) (string, error) {
	if path := cmp.Or(o.key, g.UserFile("XDG_CONFIG_HOME", ".config", "owner.key")); path != "" {
		return path, nil
	}
	return "", exit.Usage("name the key's file with --key", "cannot determine the default path of the signing key, "+
		"because HOME is not set")
}

func (g *Group) newOwnerKey(ctx context.Context, o keyOptions, plain bool) error {
	path, err := g.keyPath(o)
	if err != nil {
		return err
	}
	publicPath := strings.TrimSuffix(path, ".key") + ".pub"
	for _, name := range []string{path, publicPath} {
		if _, err := os.Lstat(name); err == nil {
			return exit.New(exit.Refused, fmt.Errorf("%s exists, and is not overwritten", name),
				problem.KeyExists.Remedy())
		}
	}
	public, private, err := minisign.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	secret, err := private.MarshalText()
	if !plain {
		var passphrase string
		if passphrase, err = g.newPassphrase(ctx, o); err == nil {
			secret, err = minisign.EncryptKey(passphrase, private)
		}
	}
	if err != nil {
		return err
	}
	publicText, _ := public.MarshalText() // cannot fail
	give := sudo.ForCaller(g.App, path, publicPath)
	if err := durable.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := durable.Create(path, 0o600, durable.Bytes(append(secret, '\n'))); err != nil {
		return err
	}
	if err := durable.Create(publicPath, 0o644, durable.Bytes(append(publicText, '\n'))); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	give()
	fmt.Fprintf(g.Stderr, "Your signing key is in %s. Do not copy it to the boards. Add the owner_keys line, which "+
		"holds only the public key, to the profile. Boards that have already joined must join again with that profile.\n",
		quote.Text(path))
	return g.Println(fmt.Sprintf("owner_keys: [%q]", public))
}

func (g *Group) newPassphrase(ctx context.Context, o keyOptions) (string, error) {
	const other = "or create a key without one by adding --no-passphrase"
	passphrase, err := g.passphrase(ctx, o, "Passphrase for the new key: ", ", "+other)
	if err != nil {
		return "", err
	}
	if passphrase == "" {
		return "", exit.Usage("give a passphrase, "+other, "the passphrase is empty")
	}
	if !g.asksPassphrase(o) {
		return passphrase, nil
	}
	again, err := g.passphrase(ctx, o, "Repeat the passphrase: ", "")
	if err == nil && again != passphrase {
		err = exit.Fail("the passphrases do not match", "no key was created. Try again")
	}
	return passphrase, err
}

// asksPassphrase reports whether the passphrase is typed. Read as a file, a terminal would show it.
func (g *Group) asksPassphrase(o keyOptions) bool {
	return cmp.Or(o.passphraseFile, cli.StandardStream) == cli.StandardStream && output.IsTerminal(g.Stdin)
}

// passphrase reads it from its file, or asks on the terminal. more continues the hint for scripts.
func (g *Group) passphrase(ctx context.Context, o keyOptions, prompt, more string) (string, error) {
	from := cli.ContextReader(ctx, g.Stdin)
	switch terminal, _ := g.Stdin.(*os.File); {
	case o.passphraseFile == "" && !output.IsTerminal(g.Stdin):
		return "", exit.Usage("give it with --passphrase-file FILE"+more, "cannot ask for the passphrase: %s",
			g.WhyNoPrompt())
	case g.asksPassphrase(o):
		return g.askUnseen(ctx, int(terminal.Fd()), prompt)
	case o.passphraseFile != cli.StandardStream:
		f, err := os.Open(o.passphraseFile) // may be a pipe, as from <(pass show muster)
		if err != nil {
			return "", exit.Usage("name a file whose first line is the passphrase", "%w", err)
		}
		defer f.Close()
		from = f
	}
	line, err := bufio.NewReader(io.LimitReader(from, 4096)).ReadString('\n')
	if err != nil && err != io.EOF {
		return "", fmt.Errorf("cannot read the passphrase: %w", err)
	}
	return strings.TrimRight(line, "\r\n"), nil
}

// askUnseen reads a line without an echo, and leaves the terminal as it was even after Ctrl-C.
func (g *Group) askUnseen(ctx context.Context, fd int, prompt string) (string, error) {
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", err
	}
	defer term.Restore(fd, before)
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	line, err := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{cli.ContextReader(ctx, g.Stdin), g.Stderr}, "").ReadPassword(prompt)
	if err != nil {
		return "", &exit.Failure{Code: exit.Failed, Err: errors.New("no passphrase was given")}
	}
	return line, nil
}

// ownerKey reads the private key, and asks for its passphrase if it has one.
func (g *Group) ownerKey(ctx context.Context, o keyOptions) (key minisign.PrivateKey, err error) {
	path, err := g.keyPath(o)
	if err != nil {
		return key, err
	}
	var f io.ReadCloser
	if path == cli.StandardStream {
		path = cli.InputName
		f, err = g.OpenInput(ctx, exit.BadUsage)
	} else {
		f, err = regular.Open(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return key, exit.Usage(`name your key with --key. If you have none, create one with "agent owner new", and `+
			"add the owner_keys line that it prints to the profile on every board", "there is no signing key at %s",
			path)
	} else if err != nil {
		return key, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 4096))
	if err != nil {
		return key, err
	}
	if text = bytes.TrimSpace(text); !minisign.IsEncrypted(text) {
		if key.UnmarshalText(text) != nil {
			return key, exit.Usage("set --key to your private signing key, usually the file that ends in .key",
				"%s is not a private key in minisign's format", path)
		}
		return key, nil
	}
	passphrase, err := g.passphrase(ctx, o, "Passphrase for "+quote.Text(path)+": ", "")
	if err != nil {
		return key, err
	}
	if key, err = minisign.DecryptKey(passphrase, text); err != nil {
		return key, exit.New(exit.Failed, fmt.Errorf("wrong passphrase for %s", path),
			"nothing was signed. Try again")
	}
	return key, nil
}
