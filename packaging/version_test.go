package packaging

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// tree is a source tree with just the files that version.sh reads.
type tree struct {
	t   *testing.T
	dir string
}

func newGitTree(t *testing.T) tree {
	need(t, "git")
	r := tree{t, t.TempDir()}
	r.git("init", "-q")
	for _, name := range []string{"version.sh", ".gitattributes"} {
		write(t, filepath.Join(r.dir, "packaging", name), read(t, name), 0o644)
	}
	return r
}

func (r tree) git(args ...string) string {
	r.t.Helper()
	return strings.TrimSpace(run(r.t, nil, "git", append([]string{"-C", r.dir, "-c", "user.name=x", "-c",
		"user.email=x@x", "-c", "commit.gpgsign=false"}, args...)...))
}

// commit sets the release, unless that is "", and commits.
func (r tree) commit(release string) {
	r.t.Helper()
	if release != "" {
		write(r.t, filepath.Join(r.dir, "cmd/agent/VERSION"), release+"\n", 0o644)
	}
	write(r.t, filepath.Join(r.dir, "file"), "committed", 0o644)
	r.git("add", ".")
	r.git("commit", "-q", "--allow-empty", "-m", "x")
}

func (r tree) version(args ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "sh", append([]string{"packaging/version.sh"}, args...)...)
	cmd.Dir = r.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// TestVersionsSort walks a history of releases, tags and commits: each version must be above all earlier ones, also
// those of a modified tree.
func TestVersionsSort(t *testing.T) {
	need(t, "dpkg")
	r := newGitTree(t)
	before := "0~dev.9999+gfa232c7fffff" // the form of the first packages, which dpkg may still have installed
	for _, step := range []struct{ release, tag, want string }{
		{"0.1.0-rc.1", "", "0.1.0~rc.1"}, {"", "", "0.1.0~rc.1+1.gSHA"}, {"0.1.0-rc.2", "v0.1.0-rc.2", "0.1.0~rc.2"},
		{"0.1.0", "", "0.1.0"}, {"", "", "0.1.0+1.gSHA"}, {"", "v0.1.0", "0.1.0+2.gSHA"}, {"", "", "0.1.0+3.gSHA"},
		{"0.1.1", "v0.1.1", "0.1.1"}, {"0.10.0", "", "0.10.0"}, {"1.0.0", "", "1.0.0"},
	} {
		r.commit(step.release)
		if step.tag != "" {
			r.git("tag", step.tag)
		}
		head := r.git("rev-parse", "HEAD")
		got, want := r.version(), strings.Replace(step.want, "SHA", head[:12], 1)
		if commit := r.version("commit"); got != want || commit != head {
			t.Errorf("got %s of %s, want %s of %s", got, commit, want, head)
		}
		run(t, nil, "dpkg", "--compare-versions", got, "gt", before)

		write(t, filepath.Join(r.dir, "file"), "changed", 0o644)
		if step.release != "" {
			want += "+0.g" + head[:12]
		}
		before = r.version()
		if commit := r.version("commit"); before != want+"+dirty" || commit != head+"-dirty" {
			t.Errorf("after a change: %s of %s, want %s+dirty", before, commit, want)
		}
		run(t, nil, "dpkg", "--compare-versions", before, "gt", got)
	}
}

func TestVersionWithoutHistory(t *testing.T) {
	need(t, "tar")
	r := newGitTree(t)
	r.commit("0.1.0")
	r.commit("")
	head := r.git("rev-parse", "HEAD")

	shallow := tree{t, t.TempDir()}
	r.git("clone", "-q", "--depth=1", "file://"+r.dir, shallow.dir)
	if got := shallow.version(); got != "0.1.0+0.g"+head[:12] {
		t.Errorf("a shallow clone has version %s", got)
	}

	// Unpacked inside a repository that has moved on.
	r.git("archive", "--prefix=archive/", "--output=archive.tar", "HEAD")
	r.commit("0.2.0")
	run(t, nil, "tar", "-C", r.dir, "-xf", filepath.Join(r.dir, "archive.tar"))
	archive := tree{t, filepath.Join(r.dir, "archive")}
	if got, commit := archive.version(), archive.version("commit"); got != "0.1.0" || commit != head {
		t.Errorf("an archive has version %s of %s", got, commit)
	}

	copied := tree{t, t.TempDir()}
	run(t, nil, "cp", "-R", r.dir+"/cmd", r.dir+"/packaging", copied.dir)
	if got, commit := copied.version(), copied.version("commit"); got != "0.2.0" || commit != "" {
		t.Errorf("a copy has version %s of %q", got, commit)
	}
}
