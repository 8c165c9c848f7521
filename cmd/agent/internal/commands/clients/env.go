package clients

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/quote"
	"muster/internal/regular"
)

func (g *Group) envCommand() *cobra.Command {
	format, cert := envFormats[0].name, ""
	cmd := &cobra.Command{
		Use:   "env",
		Short: "Print etcd's endpoints and certificate paths for an application",
		Long: `Prints the cluster's endpoints and the paths of the certificate files, either as
variables for etcdctl or as configuration for an application that uses etcd.

` + envFormatHelp() + `
By default, the paths are those of this board's own certificate. Only root can
read it, and it has full access to etcd. Use --cert for a certificate that was
issued for one application.

A container reaches 127.0.0.1 on the board only with --network host. Mount the
certificate's directory at the same path, and pass dotenv with --env-file.`,
		Example: `  eval "$(agent env)"; etcdctl member list
  agent env --format k3s`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			access, err := g.EtcdAccess(cmd.Context())
			if err != nil {
				return err
			}
			if len(access.Endpoints) == 0 {
				return cli.ErrNoCluster()
			}
			r, err := connectionOf(access)
			if err == nil && cert != "" {
				err = g.withCertificate(&r, cert)
			}
			if err != nil {
				return err
			}
			text, err := envText(format, r)
			if err != nil {
				return err
			}
			_, err = io.WriteString(g.Stdout, text)
			return err
		},
	}
	cmd.Flags().Var(cli.OneOf(&format, envFormatNames()...), "format", "output format, from the list above")
	cmd.Flags().StringVar(&cert, "cert", "", "`NAME` of a certificate that was issued on this board")
	return cmd
}

// withCertificate puts a certificate that was issued for a program in the place of this board's own.
func (g *Group) withCertificate(r *connection, name string) error {
	if r.CA == "" {
		return exit.Fail("this fleet does not use certificates, because TLS is disabled",
			"remove --cert, or enable etcd.tls in the profile")
	}
	if name != filepath.Base(name) {
		return exit.Usage("specify only the certificate's name", "--cert %s: expected a name, not a path", name)
	}
	file, err := regular.Open(filepath.Join(g.Global.StateDir+"-certs", name, "env"))
	if errors.Is(err, fs.ErrNotExist) {
		return exit.New(exit.Failed, fmt.Errorf("this board does not store a certificate named %s", name),
			fmt.Sprintf(`issue it with "agent cert issue %s --for USER", where USER is the Linux user that runs `+
				`the application`, quote.Shell(name)))
	}
	var text []byte
	if err == nil {
		defer file.Close()
		text, err = io.ReadAll(io.LimitReader(file, 64<<10))
	}
	if err != nil {
		return fmt.Errorf("cannot read the env file of the certificate %s: %w", name, err)
	}
	own := map[string]*string{"ETCDCTL_CACERT": &r.CA, "ETCDCTL_CERT": &r.Cert, "ETCDCTL_KEY": &r.Key,
		"ETCDCTL_USER": &r.User, "ETCDCTL_PASSWORD": &r.Password}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		if field, ok := own[key]; ok {
			*field = quote.ParseEnv(value)
		}
	}
	return nil
}
