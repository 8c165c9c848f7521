package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"muster/cmd/agent/internal/via"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// viaFile remembers the ssh host beside the profile, because the cache may be deleted. The cache has a copy under the
// name of each secret, for a profile that is piped in, copied or saved by a rotation. That is separate from [memory], so
// that a command that has run for days does not bring back a forgotten host.
type viaFile struct {
	Host string `json:"host"`
	// Secrets name the fleet, because another fleet's profile may take the place of this one. The cache omits them.
	Secrets []string `json:"secret_names,omitempty"`
}

// readViaFile returns the zero value if there is no such file, or no usable one.
func readViaFile(path string) (stored viaFile, err error) {
	switch err := wholefile.ReadSealed(path, &stored); {
	case errors.Is(err, fs.ErrNotExist):
		return viaFile{}, nil
	case err != nil:
		return viaFile{}, err
	case !via.ValidHost(stored.Host):
		return viaFile{}, fmt.Errorf("%s does not name a host", path)
	}
	return stored, nil
}

func (f *Fleet) cachedViaPath(dir, secret string) string {
	return filepath.Join(dir, f.profile.Cluster+"-"+secret+"-via.json")
}

// RememberedVia returns the ssh host that a command without --via would use, or "".
func (f *Fleet) RememberedVia() string {
	host, _ := f.rememberedVia() // chooseRoute has warned
	return host
}

// rememberedVia fails only if it finds no host, and the file beside the profile cannot be read.
func (f *Fleet) rememberedVia() (string, error) {
	beside, err := readViaFile(f.config.ViaFile)
	if slices.Contains(beside.Secrets, f.profile.SecretName()) {
		return beside.Host, nil
	}
	for _, dir := range []string{f.config.CacheDir, f.config.CallerCacheDir} {
		if dir == "" {
			continue
		}
		if cached, _ := readViaFile(f.cachedViaPath(dir, f.profile.SecretName())); cached.Host != "" {
			return cached.Host, nil
		}
	}
	return "", err
}

// storeRoute remembers the ssh host once a board has answered through it, or forgets it.
func (f *Fleet) storeRoute(answered bool) {
	next := viaFile{Host: f.Via()}
	var cached []string
	for _, config := range *f.secrets.Load() {
		next.Secrets = append(next.Secrets, config.NextProtos[0])
		if f.config.CacheDir != "" {
			cached = append(cached, f.cachedViaPath(f.config.CacheDir, config.NextProtos[0]))
		}
	}
	switch {
	case f.config.Via.Host == NoVia:
		f.forgetRoute(append(cached, f.config.ViaFile))
	case f.tunnel != nil && answered:
		// The warning is given only once, because a profile may well be in a folder that is read-only.
		isNew := f.RememberedVia() != next.Host
		if err := next.keep(f.config.ViaFile); err != nil && isNew {
			f.config.Notify(fmt.Sprintf("warning: the ssh host is remembered only in the cache, because it cannot be "+
				"saved beside the profile: %v", err))
		}
		for _, path := range cached {
			if durable.MkdirAll(f.config.CacheDir, 0o700) == nil {
				_ = viaFile{Host: next.Host}.keep(path) // a machine without a writable cache does without the copy
			}
		}
	}
}

// keep writes the file unless it already says as much. Everyone may read it, so that it also serves the user after a
// command under sudo. It has no secret.
func (v viaFile) keep(path string) error {
	stored, _ := readViaFile(path) // a damaged file is replaced
	missing := func(secret string) bool { return !slices.Contains(stored.Secrets, secret) }
	if path == "" || stored.Host == v.Host && !slices.ContainsFunc(v.Secrets, missing) {
		return nil
	}
	return wholefile.WriteSealed(wholefile.Reader{GID: -1, Mode: 0o644}, path, v)
}

func (f *Fleet) forgetRoute(paths []string) {
	for _, path := range paths {
		if path != "" && wholefile.Exists(path) && durable.Remove(path) != nil {
			f.config.Notify("warning: cannot forget the ssh host. Delete " + path)
		}
	}
}
