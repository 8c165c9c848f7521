package hostname

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/internal/wholefile"
	"muster/profiles"
)

const stockHosts = "127.0.0.1 localhost\n127.0.1.1 raspberrypi # not lab-3fa9c1"

type board struct {
	Host
	t           *testing.T
	id, running string
}

func newBoard(t *testing.T, name string) *board {
	b := &board{t: t, id: "3fa9c10000000000"}
	etc := t.TempDir()
	b.Host = Host{Etc: etc, ConfigDir: filepath.Join(etc, "muster"),
		BoardID: func() (string, error) { return b.id, nil },
		Running: func() (string, error) { return b.running, nil },
		Rename:  func(_ context.Context, name string) error { b.running = name; return nil }}
	b.put("cloud/cloud.cfg.d/README", "")
	b.put("armbian-release", "BOARD_NAME=other\nBOARD=rock-5b\n")
	b.call(name)
	b.profile("lab-{id}")
	return b
}

func (b *board) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *board) put(name, text string) {
	path := filepath.Join(b.Etc, name)
	b.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)))
}

// call names the board by other means, and resets its hosts as cloud-init does.
func (b *board) call(name string) {
	b.running = name
	b.put("hostname", "# comment\n"+name+"\n")
	b.put("hosts", stockHosts)
}

func (b *board) profile(template string) {
	text, err := profiles.New(profiles.NewOptions{})
	b.must(err)
	b.put("muster/profile.yaml", string(text)+`hostname: "`+template+`"`)
}

func (b *board) mustBecome(chosen, want string) {
	b.t.Helper()
	_, err := b.Apply(b.t.Context(), chosen)
	b.must(err)
	static, _ := b.read("hostname")
	hosts, _ := b.read("hosts")
	cloud, _ := b.read(cloudFile)
	if b.running != want || words(static)[0] != want || cloud != cloudText ||
		hosts != "127.0.1.1 "+want+" # set by Muster\n"+stockHosts {
		b.t.Fatalf("want %s; kernel %q, hostname %q, hosts %q, cloud-init %q", want, b.running, static, hosts, cloud)
	}
}

func TestStockNamesAreReplaced(t *testing.T) {
	for _, name := range []string{"raspberrypi", "ubuntu", "debian", "DietPi", "armbian", "rock-5b", "rpi4-20231109",
		"localhost", ""} {
		newBoard(t, name).mustBecome("", "lab-3fa9c1")
	}
}

func TestNamesOfModels(t *testing.T) {
	const rbuild = "RBUILD_COMMAND='./rbuild --compress --shrink rock-3c bullseye xfce'\n"
	for _, c := range []struct {
		file, text string
		stock      []string
		owners     []string
	}{
		{"armbian-release", "BOARD=rpi4b\n", []string{"rpi4b", "rpi5b", "rpi3bplus", "rpi500", "rpicm5lite", "rpizero2w"},
			[]string{"rpi5", "rpi1", "rpi5b-2"}},
		{"orangepi-release", "BOARD_NAME=\"Orange Pi 5\"\nBOARD=orangepi5\n", []string{"orangepi5"},
			[]string{"orangepi3", "rpi5b"}},
		{"rsdk/config.yaml", "metadata:\n  edition: cli\n  product: radxa-zero3\n", []string{"radxa-zero3"},
			[]string{"cli", "rock-5b"}},
		{"radxa_image_fingerprint", rbuild, []string{"rock-3c"}, []string{"bullseye", "rock-1"}},
	} {
		for _, name := range append(c.stock, c.owners...) {
			b := newBoard(t, name)
			b.must(os.Remove(filepath.Join(b.Etc, "armbian-release")))
			b.put(c.file, c.text)
			_, err := b.Apply(t.Context(), "")
			if renamed := b.running != name; err != nil || renamed != slices.Contains(c.stock, name) {
				t.Errorf("with %s, %s became %s: %v", c.file, name, b.running, err)
			}
		}
	}
}

func TestASkippedPatternIsExplained(t *testing.T) {
	b := newBoard(t, "kitchen")
	mustSay := func(want string) {
		t.Helper()
		out, err := b.Apply(t.Context(), "")
		if err != nil || !strings.Contains(out.Skipped, want) || (out.Skipped == "") != (want == "") {
			t.Fatalf("said %q, %v; want %q", out.Skipped, err, want)
		}
	}
	mustSay("pattern lab-{id} is not applied, because this board's name kitchen is not a known default")
	mustSay(`run "sudo agent hostname 'lab-{id}'"`)
	b.mustBecome("lab-{id}", "lab-3fa9c1")
	mustSay("")
	b.mustBecome("shelf", "shelf")
	mustSay(`name shelf was set with "agent hostname"`)
	b.profile("")
	mustSay("")
	b.call("kitchen")
	mustSay("")
}

func TestNothingIsTouched(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*board)
		fails  bool
	}{
		"the owner's name":      {change: func(b *board) { b.call("raspberrypi2") }},
		"one like ours":         {change: func(b *board) { b.call("lab-000001") }},
		"one for the next boot": {change: func(b *board) { b.put("hostname", "mine") }},
		"one from DHCP":         {change: func(b *board) { b.running = "mine" }},
		"no template":           {change: func(b *board) { b.profile("") }},
		"no key, a bad profile": {change: func(b *board) { b.put("muster/profile.yaml", "[") }},
		"a bad template":        {func(b *board) { b.profile("a b{id}") }, true},
		"a damaged record":      {func(b *board) { b.put("muster/hostname.json", "{") }, true},
		"a writable profile":    {func(b *board) { b.must(os.Chmod(b.ConfigDir+"/profile.yaml", 0o660)) }, true},
	} {
		b := newBoard(t, "raspberrypi")
		c.change(b)
		before := b.running
		_, err := b.Apply(t.Context(), "")
		hosts, _ := b.read("hosts")
		if cloud, _ := b.read(cloudFile); (err != nil) != c.fails || b.running != before || hosts+cloud != stockHosts {
			t.Errorf("%s: error %v, name %s, files %q", name, err, b.running, hosts+cloud)
		}
	}
}

func TestLifeOfACard(t *testing.T) {
	b := newBoard(t, "raspberrypi")
	b.mustBecome("", "lab-3fa9c1")
	b.call("raspberrypi") // user-data with preserve_hostname: false
	b.mustBecome("", "lab-3fa9c1")
	b.id = "c10e000000000000"
	b.mustBecome("", "lab-c10e00")
	b.profile("pi{id}")
	b.mustBecome("", "pic10e00")
	b.profile("")
	b.mustBecome("", "pic10e00")
	b.profile("lab-{id}")
	b.call("kitchen")
	b.mustBecome("", "kitchen")
	b.mustBecome("shelf", "shelf")
	b.call("raspberrypi")
	b.mustBecome("", "shelf")
	b.call("kitchen")
	b.mustBecome("", "kitchen")
}

func TestTheNextBootFinishes(t *testing.T) {
	for _, file := range []string{cloudFile, "hosts", "hostname"} {
		b := newBoard(t, "kitchen")
		b.put(file+".tmp/obstacle", "")
		if _, err := b.Apply(t.Context(), "shelf"); err == nil {
			t.Fatalf("%s was written", file)
		}
		b.must(os.Remove(filepath.Join(b.Etc, file+".tmp/obstacle")))
		b.running = "kitchen"
		b.mustBecome("", "shelf")
	}
}

// After a power cut, the file that hostnamectl wrote may lack its content, and the board boots under any fallback name.
func TestALostNameIsSetAgain(t *testing.T) {
	for _, left := range []string{"", "\x00\x00\x00\x00"} {
		for chosen, want := range map[string]string{"": "lab-3fa9c1", "shelf": "shelf"} {
			b := newBoard(t, "raspberrypi")
			b.mustBecome(chosen, want)
			b.put("hostname", left)
			b.running = "dhcp-17"
			if out, err := b.Apply(t.Context(), ""); out.Renamed != want || err != nil {
				t.Fatalf("with %q in the file: renamed to %q, %v; want %s", left, out.Renamed, err, want)
			}
			b.mustBecome("", want)
		}
	}
}

func TestANameThatIsLeftToDHCPStays(t *testing.T) {
	for name, change := range map[string]func(*board){
		"never named by Muster": func(b *board) { b.put("hostname", "") },
		"unset by the owner": func(b *board) {
			b.mustBecome("", "lab-3fa9c1")
			b.must(os.Remove(filepath.Join(b.Etc, "hostname")))
		},
	} {
		b := newBoard(t, "raspberrypi")
		change(b)
		b.running = "mine"
		if _, err := b.Apply(t.Context(), ""); err != nil || b.running != "mine" {
			t.Errorf("%s: the name is %s, %v", name, b.running, err)
		}
	}
}

func TestBoardID(t *testing.T) {
	here, other, stored := hardware.Labelled("here"), hardware.Labelled("other"), strings.Repeat("a", 16)
	for name, c := range map[string]struct {
		record  statedir.Record
		machine hardware.Machine
		want    string
	}{
		"a new card":       {statedir.Record{}, here, here.BoardID()},
		"a claimed card":   {statedir.Record{ID: stored, Fingerprints: here.Fingerprints}, here, stored},
		"a clone":          {statedir.Record{ID: stored, Fingerprints: other.Fingerprints}, here, here.BoardID()},
		"a late interface": {statedir.Record{ID: stored, Fingerprints: here.Fingerprints}, hardware.Machine{}, stored},
		"no fingerprint":   {},
		"no ID":            {statedir.Record{ID: "router", Fingerprints: here.Fingerprints}, here, ""},
	} {
		dir := t.TempDir()
		if c.record.ID != "" {
			if err := wholefile.WriteSealed(wholefile.Private(), dir+"/board.json", c.record); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := BoardID(dir, c.machine); got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}
