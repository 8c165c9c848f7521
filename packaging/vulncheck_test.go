package packaging

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/testtier"
)

const plantedID = "GO-2099-0001"

// vulnerabilities returns a database whose only entry says that a function of the standard library is vulnerable in
// every version.
func vulnerabilities(t *testing.T, pkg, function string) string {
	dir := t.TempDir()
	write(t, filepath.Join(dir, plantedID+".json"), fmt.Sprintf(`{"id": %q, "modified": "2099-01-01T00:00:00Z",
		"summary": "planted by a test", "database_specific": {"url": "https://example.com"},
		"affected": [{"package": {"name": "stdlib", "ecosystem": "Go"},
			"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
			"ecosystem_specific": {"imports": [{"path": %q, "symbols": [%q]}]}}]}`, plantedID, pkg, function), 0o644)
	return dir
}

// unrelatedVulnerabilities returns a database that has nothing to say about any program here.
func unrelatedVulnerabilities(t *testing.T) string {
	dir := vulnerabilities(t, "example.com/other", "Parse")
	path := filepath.Join(dir, plantedID+".json")
	write(t, path, strings.Replace(read(t, path), "stdlib", "example.com/other", 1), 0o644)
	return dir
}

func TestVulncheck(t *testing.T) {
	testtier.Long(t)
	dir := t.TempDir()
	script, program := filepath.Join(dir, "vulncheck.sh"), filepath.Join(dir, "program")
	write(t, script, read(t, "vulncheck.sh"), 0o755)
	// It is stripped, as the programs of a release are.
	write(t, program+".go", `package main; import "os"; func main() { os.Getwd() }`, 0o644)
	run(t, nil, "go", "build", "-ldflags=-s -w", "-o", program, program+".go")
	affected := vulnerabilities(t, "os", "Getwd")
	link := filepath.Join(dir, "link")
	if err := os.Symlink(affected, link); err != nil {
		t.Fatal(err)
	}
	// In a URL, this name would end at the #, and so mean the empty folder beside it.
	empty := t.TempDir()
	oddName := empty + "#1"
	if err := os.Rename(vulnerabilities(t, "os", "Getwd"), oddName); err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		database, explained, program string
		passes                       bool
		says                         string
	}{
		"no finding":        {unrelatedVulnerabilities(t), "", program, true, "no known vulnerabilities"},
		"a finding":         {affected, read(t, "vulnerabilities.txt"), program, false, "known vulnerabilities: " + plantedID},
		"it is explained":   {affected, plantedID + " only a test\n", program, true, "explained findings: " + plantedID},
		"it is only listed": {affected, plantedID + " \n", program, false, "known vulnerabilities: " + plantedID},
		"no check":          {"none", "", program, true, "nothing was checked"},
		"an empty database": {empty, "", program, false, "has no GO-*.json"},
		"a linked database": {link, "", program, false, "known vulnerabilities: " + plantedID},
		"a # in its name":   {oddName, "", program, false, "known vulnerabilities: " + plantedID},
		"no program":        {affected, "", script, false, "could not check"},
	} {
		write(t, filepath.Join(dir, "vulnerabilities.txt"), c.explained, 0o644)
		cmd := exec.CommandContext(t.Context(), script, c.program)
		cmd.Env = append(os.Environ(), "VULNDB="+c.database)
		if out, err := cmd.CombinedOutput(); (err == nil) != c.passes || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
