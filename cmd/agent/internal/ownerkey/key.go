// Package ownerkey creates and reads the key that signs upgrades and reboots. The files have minisign's format, so
// that people can use minisign itself to change a passphrase or to check a signature.
package ownerkey

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"aead.dev/minisign"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/quote"
	"muster/internal/regular"
)

// Options say where the private key and its passphrase are.
type Options struct{ Key, PassphraseFile string }

// AddFlags adds --key and --passphrase-file.
func (o *Options) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&o.Key, "key", "", "the `FILE` with your signing key (default: \"~/.config/muster/owner.key\")")
	f.StringVar(&o.PassphraseFile, "passphrase-file", "",
		"read the key's passphrase from the first line of `FILE`, or of standard input for -")
}

// Path returns the private key's file.
func (o Options) Path(a *cli.App) (string, error) {
	if path := cmp.Or(o.Key, a.UserFile("XDG_CONFIG_HOME", ".config", "owner.key")); path != "" {
		return path, nil
	}
	return "", exit.Usage("name the key's file with --key", "cannot determine the default path of the signing key, "+
		"because HOME is not set")
}

// Read reads the private key, and asks for its passphrase if it has one.
func (o Options) Read(ctx context.Context, a *cli.App) (minisign.PrivateKey, error) {
	file, err := o.Load(ctx, a)
	if err != nil {
		return minisign.PrivateKey{}, err
	}
	return file.Unlock(ctx, a)
}

// File is a private key that has been read, but may still need its passphrase.
type File struct {
	options Options
	path    string
	text    []byte
}

// Load reads the private key's file without asking for a passphrase. A command can thus refuse a wrong file at once,
// and ask only when it is about to sign.
func (o Options) Load(ctx context.Context, a *cli.App) (File, error) {
	path, err := o.Path(a)
	if err != nil {
		return File{}, err
	}
	var f io.ReadCloser
	if path == cli.StandardStream {
		path = cli.InputName
		f, err = a.OpenInput(ctx, exit.BadUsage)
	} else {
		f, err = regular.Open(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return File{}, exit.Usage(`name your key with --key. If you have none, create one with "agent owner new", and `+
			"add the owner_keys line that it prints to the profile on every board", "there is no signing key at %s",
			path)
	} else if err != nil {
		return File{}, err
	}
	defer f.Close()
	text, err := readKeyFile(f)
	if err == nil && !minisign.IsEncrypted(text) {
		_, err = parsePlain(path, text)
	}
	return File{o, path, text}, err
}

// Unlock returns the key, and asks for its passphrase if it has one.
func (f File) Unlock(ctx context.Context, a *cli.App) (key minisign.PrivateKey, err error) {
	if !minisign.IsEncrypted(f.text) {
		return parsePlain(f.path, f.text)
	}
	passphrase, err := f.options.passphrase(ctx, a, "Passphrase for "+quote.Text(f.path)+": ", "")
	if err != nil {
		return key, err
	}
	if key, err = minisign.DecryptKey(passphrase, f.text); err != nil {
		return key, exit.New(exit.Failed, fmt.Errorf("wrong passphrase for %s", f.path), "nothing was changed. Try again")
	}
	return key, nil
}

func readKeyFile(r io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, 4096))
	return bytes.TrimSpace(text), err
}

func parsePlain(path string, text []byte) (key minisign.PrivateKey, err error) {
	if key.UnmarshalText(text) != nil {
		return key, exit.Usage("set --key to your private signing key, usually the file that ends in .key",
			"%s is not a private key in minisign's format", path)
	}
	return key, nil
}
