package etcd

import (
	"cmp"
	"context"
	"fmt"
)

// Reopen makes old data readable again: it restores a copy, of a member with all that its log has, starts a server from
// it on a loopback address, and calls use with a client of that one. The scratch directory stays behind.
func (a Subprocess) Reopen(ctx context.Context, r Rehearsal, client TLSFiles, use func(*Client) error) error {
	c, copied := r.server(), job{Restore: r.Snapshot}
	if r.Data != "" {
		// The database of a damaged member is still worth salvaging. A recovery must not do without the log.
		copied = job{Remake: r.Data, NoLog: true}
	}
	made, err := a.runJob(ctx, c, copied)
	if err != nil {
		return fmt.Errorf("cannot reopen %s to read its keys (the original is unchanged): %w",
			cmp.Or(r.Data, r.Snapshot), err)
	}
	if made.Why != "" {
		a.Log.Warn().Str("data", r.Data).Str("error", made.Why).
			Msg("the raft log of this data is missing or damaged, so the most recent writes may be lost. Continuing " +
				"with the keys in its database")
	}
	c.Token = ""
	return a.serveOnce(ctx, c, func(url string) error {
		old, err := Dial(ClientConfig{Endpoints: []string{url}, CA: client.CA, Cert: client.Cert, Key: client.Key})
		if err != nil {
			return err
		}
		defer old.Close()
		old.noLog = made.Why != ""
		return use(old)
	})
}

// NoLog reports whether [Subprocess.Reopen] has made this client's server without the log of the old data.
func (c *Client) NoLog() bool { return c.noLog }
