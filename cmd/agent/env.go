package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/regular"
)

func (a *app) envVerb() *cobra.Command {
	format, cert := envFormats[0].name, ""
	cmd := &cobra.Command{
		Use:   "env",
		Short: "Print the cluster's address and certificates in the format that a program expects",
		Long: `Prints the address of the cluster and the certificate files to use: as variables
for a stock etcdctl, or as the configuration of a program that keeps its data in
etcd.

` + envFormatHelp() + `
By default these are this board's own files. Only root can read them, and they allow everything in
etcd. With --cert they are the files of a certificate that was issued for one program.`,
		Example: `  eval "$(agent env)"; etcdctl member list
  agent env --format k3s > /etc/rancher/k3s/config.yaml.d/muster.yaml`,
		GroupID: groupClients,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			access, err := a.access(cmd.Context())
			if err != nil {
				return err
			}
			if len(access.Endpoints) == 0 {
				return errNoCluster()
			}
			r, err := reachOf(access)
			if err == nil && cert != "" {
				err = a.withCertificate(&r, cert)
			}
			if err != nil {
				return err
			}
			text, err := envText(format, r)
			if err != nil {
				return err
			}
			_, err = io.WriteString(a.stdout, text)
			return err
		},
	}
	cmd.Flags().Var(oneOf(&format, envFormatNames()...), "format", "output format, from the list above")
	cmd.Flags().StringVar(&cert, "cert", "", "`NAME` of a certificate that was issued on this board")
	return cmd
}

func errNoCluster() error {
	return exit.Fail("this board knows of no cluster yet", problem.Hint(`"agent explain" tells what it waits for`))
}

// withCertificate puts a certificate that was issued for a program in the place of this board's own.
func (a *app) withCertificate(r *reach, name string) error {
	if r.CA == "" {
		return exit.Fail("this fleet uses no certificates", "leave --cert out, or set etcd.tls in the profile")
	}
	if name != filepath.Base(name) {
		return exit.Usage("give the name alone", "--cert %s: is a path", name)
	}
	file, err := regular.Open(filepath.Join(a.global.stateDir+"-certs", name, "env"))
	if errors.Is(err, fs.ErrNotExist) {
		return exit.New(exit.Failed, fmt.Errorf("no certificate %s was issued on this board with --for", name),
			fmt.Sprintf("\"agent cert issue %s --for USER\" issues it", quote.Shell(name)))
	}
	var text []byte
	if err == nil {
		defer file.Close()
		text, err = io.ReadAll(io.LimitReader(file, 64<<10))
	}
	if err != nil {
		return fmt.Errorf("certificate %s: %w", name, err)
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
