package ownerkey

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"aead.dev/minisign"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/regular"
)

// NewOptions are the Options of a command that may create the key.
type NewOptions struct {
	Options
	NoPassphrase bool
}

// AddFlags adds --no-passphrase to the flags of Options.
func (o *NewOptions) AddFlags(f *pflag.FlagSet) {
	o.Options.AddFlags(f)
	f.BoolVar(&o.NoPassphrase, "no-passphrase", false, "store the private key unencrypted")
}

// Check refuses flags that contradict each other.
func (o NewOptions) Check() error {
	if o.NoPassphrase && o.PassphraseFile != "" {
		return exit.Usage("leave one of them out", "--no-passphrase and --passphrase-file cannot be used together")
	}
	return nil
}

// Pair is a new key pair that has not been saved yet.
type Pair struct {
	Path    string // of the private key
	Public  minisign.PublicKey
	private []byte // the text of its file
}

// PublicPath returns the file of the public key that belongs to a private key's file.
func PublicPath(private string) string { return strings.TrimSuffix(private, ".key") + ".pub" }

// Generate makes a key pair, and asks for its passphrase. It writes nothing, and refuses if either file exists.
func (o NewOptions) Generate(ctx context.Context, a *cli.App) (Pair, error) {
	path, err := o.Path(a)
	if err != nil {
		return Pair{}, err
	}
	for _, name := range []string{path, PublicPath(path)} {
		if _, err := os.Lstat(name); err == nil {
			return Pair{}, exit.New(exit.Refused, fmt.Errorf("%s exists, and is not overwritten", name),
				problem.KeyExists.Remedy())
		}
	}
	public, private, err := minisign.GenerateKey(rand.Reader)
	if err != nil {
		return Pair{}, err
	}
	pair := Pair{Path: path, Public: public}
	if o.NoPassphrase {
		pair.private, err = private.MarshalText()
		return pair, err
	}
	passphrase, err := o.newPassphrase(ctx, a)
	if err != nil {
		return Pair{}, err
	}
	pair.private, err = minisign.EncryptKey(passphrase, private)
	return pair, err
}

// Save writes both files, or neither.
func (p Pair) Save(a *cli.App) error {
	public, _ := p.Public.MarshalText() // cannot fail
	give := sudo.ForCaller(a, p.Path, PublicPath(p.Path))
	if err := durable.MkdirAll(filepath.Dir(p.Path), 0o700); err != nil {
		return err
	}
	if err := durable.Create(p.Path, 0o600, durable.Bytes(append(p.private, '\n'))); err != nil {
		return err
	}
	if err := durable.Create(PublicPath(p.Path), 0o644, durable.Bytes(append(public, '\n'))); err != nil {
		return errors.Join(err, durable.Remove(p.Path))
	}
	give()
	return nil
}

// ErrNone says that neither file of a key pair exists.
var ErrNone = errors.New("there is no signing key")

// ExistingPublic returns the public key of a pair that exists. It asks for the passphrase only if the public key's file
// is missing. If only that file is here, the private key is taken to be kept elsewhere.
func (o Options) ExistingPublic(ctx context.Context, a *cli.App) (public minisign.PublicKey, err error) {
	path, err := o.Path(a)
	if err != nil {
		return public, err
	}
	privateText, err := readIfExists(path)
	if err != nil {
		return public, err
	}
	publicText, err := readIfExists(PublicPath(path))
	if err != nil {
		return public, err
	}
	if privateText == nil && publicText == nil {
		return public, ErrNone
	}
	if privateText != nil && (publicText == nil || !minisign.IsEncrypted(privateText)) {
		private, err := o.Read(ctx, a)
		if err != nil {
			return public, err
		}
		return private.Public().(minisign.PublicKey), nil
	}
	if public.UnmarshalText(publicText) != nil {
		return public, exit.Usage("delete that file, and run the command again", "%s is not a public key in minisign's "+
			"format", PublicPath(path))
	}
	return public, nil
}

// readIfExists returns nil for a key file that does not exist.
func readIfExists(path string) ([]byte, error) {
	f, err := regular.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := readKeyFile(f)
	return append([]byte{}, text...), err
}
