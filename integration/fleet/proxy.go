package fleet

import "muster/integration/boards"

// ExportDir is where Export puts a certificate.
const ExportDir = "/tmp/web"

// Export issues the certificate "web" on a board, and unpacks it on a machine that is none, in place of an earlier one.
func (f *Fleet) Export(from, to *boards.Board, flags ...string) {
	f.T.Helper()
	archive := f.Must(from, "agent", append([]string{"cert", "issue", "web", "--role", ":rw", "--out", "-"}, flags...)...)
	to.WriteFile(ExportDir+".tar", []byte(archive), 0o600)
	f.Must(to, "sh", "-ec", `rm -rf "$0"; mkdir "$0"; tar -xf "$0.tar" -C "$0"`, ExportDir)
}
