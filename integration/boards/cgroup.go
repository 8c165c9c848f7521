package boards

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Where the kernel's cgroups are mounted.
const cgroupRoot = "/sys/fs/cgroup"

func onlyCgroupV2() bool {
	_, err := os.Stat(filepath.Join(cgroupRoot, "cgroup.controllers"))
	return err == nil
}

// cgroupTrees lists the hierarchies in which a machine inside a board needs a place of its own: the one of cgroup v2,
// or, where the host has v1 as well, those that systemd and its limits know.
func cgroupTrees() []string {
	if onlyCgroupV2() {
		return []string{cgroupRoot}
	}
	var trees []string
	for _, name := range []string{"unified", "systemd", "memory", "cpu", "pids", "blkio"} {
		tree := filepath.Join(cgroupRoot, name)
		if _, err := os.Stat(filepath.Join(tree, "cgroup.procs")); err == nil {
			trees = append(trees, tree)
		}
	}
	return trees
}

// Cgroups makes a cgroup for the board in each hierarchy and returns their directories. They go with the lab. What
// runs as a board's own systemd must be in them: two in one cgroup see each other's units.
func (b *Board) Cgroups() ([]string, error) {
	var dirs []string
	for _, tree := range cgroupTrees() {
		dir := filepath.Join(tree, b.lab.namespace(b.Index))
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		if err := lowerWeight(dir); err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)
	}
	return dirs, nil
}

// lowerWeight gives a cgroup a fifth of the usual share of the processors. The kernel shares time between cgroups first,
// and all tests, their commands and the compiler are together in one. With the usual weight, twenty busy boards would
// leave them a twentieth of the machine.
func lowerWeight(dir string) error {
	for name, weight := range map[string]string{"cpu.shares": "200", "cpu.weight": "20"} {
		file := filepath.Join(dir, name)
		if _, err := os.Stat(file); err == nil {
			return os.WriteFile(file, []byte(weight), 0)
		}
	}
	return nil // this hierarchy does not share out the processors
}

// memoryController names the files of the memory controller, which differ between cgroup v1 and v2.
type memoryController struct {
	tree                string
	limit, swap, events string
	anonymous           string // the line of memory.stat
	mount               string // the script that shows the tree on a board, where systemd would mount it
}

func hostMemoryController() memoryController {
	if onlyCgroupV2() {
		return memoryController{tree: cgroupRoot, limit: "memory.max", swap: "memory.swap.max", events: "memory.events",
			anonymous: "anon", mount: "mount -t cgroup2 cgroup2 " + cgroupRoot}
	}
	tree := filepath.Join(cgroupRoot, "memory")
	return memoryController{tree: tree, limit: "memory.limit_in_bytes", swap: "memory.swappiness",
		events: "memory.oom_control", anonymous: "rss",
		mount: fmt.Sprintf("mount -t tmpfs tmpfs %s && mkdir %[2]s && mount -t cgroup -o memory cgroup %[2]s",
			cgroupRoot, tree)}
}

// memoryFile is the path of a file of the board's memory cgroup.
func (b *Board) memoryFile(name string) string {
	return filepath.Join(hostMemoryController().tree, b.lab.namespace(b.Index), name)
}

// LimitMemory puts everything that is started on the board from now on into one memory cgroup without swap, as
// systemd's MemoryMax does. The limit outlasts power cuts; another call changes it, also for what already runs in the
// cgroup. The test is refused on a host without the memory controller.
func (b *Board) LimitMemory(bytes int64) {
	t := b.lab.t
	t.Helper()
	c := hostMemoryController()
	if _, err := b.Cgroups(); err != nil {
		Refuse(t, "a memory limit needs a writable /sys/fs/cgroup: "+err.Error())
	}
	if _, err := os.Stat(b.memoryFile(c.limit)); err != nil {
		Refuse(t, "the host has no memory controller; boot it with cgroup_enable=memory: "+err.Error())
	}
	err := os.WriteFile(b.memoryFile(c.limit), strconv.AppendInt(nil, bytes, 10), 0)
	// A kernel without swap lacks the file.
	if _, missing := os.Stat(b.memoryFile(c.swap)); missing == nil {
		err = errors.Join(err, os.WriteFile(b.memoryFile(c.swap), []byte("0"), 0))
	}
	if init := b.init(); !b.limited.Swap(true) && init != 0 {
		err = errors.Join(err, b.mountMemoryCgroup(init))
	}
	if err != nil {
		t.Fatalf("limit the memory of board %d: %v", b.Index, err)
	}
}

// OOMKills is how many processes the kernel has killed for lack of memory since the first LimitMemory.
func (b *Board) OOMKills() int {
	b.lab.t.Helper()
	return int(b.memoryFigure(hostMemoryController().events, "oom_kill"))
}

// AnonymousMemory is how many bytes the programs of a limited board hold that the kernel cannot drop.
func (b *Board) AnonymousMemory() int64 {
	b.lab.t.Helper()
	return b.memoryFigure("memory.stat", hostMemoryController().anonymous)
}

func (b *Board) memoryFigure(file, name string) (n int64) {
	b.lab.t.Helper()
	text, err := os.ReadFile(b.memoryFile(file))
	for line := range strings.Lines(string(text)) {
		if _, err := fmt.Sscanf(line, name+" %d", &n); err == nil {
			return n
		}
	}
	b.lab.t.Errorf("board %d has no %s in %s; was LimitMemory called? %v", b.Index, name, file, err)
	return 0
}

// mountMemoryCgroup lets the programs of a limited board read their limit: the board has a /sys of its own, without
// the host's cgroups.
func (b *Board) mountMemoryCgroup(init int) error {
	if !b.limited.Load() {
		return nil
	}
	out, err := Confined(context.Background(), "nsenter", "--target", strconv.Itoa(init), "--mount", "--pid", "--",
		"sh", "-c", hostMemoryController().mount).CombinedOutput()
	if err != nil {
		return fmt.Errorf("board %d: mount the memory cgroup: %w: %s", b.Index, err, out)
	}
	return nil
}

// inMemoryCgroup makes a command enter the board's memory cgroup first, if the board is limited.
func (b *Board) inMemoryCgroup(argv []string) []string {
	if !b.limited.Load() {
		return argv
	}
	return append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, b.memoryFile("cgroup.procs")}, argv...)
}

// labCgroups lists the cgroups of all labs of this machine, or of one.
func labCgroups(lab string) []string {
	var dirs []string
	for _, tree := range cgroupTrees() {
		entries, _ := os.ReadDir(tree)
		for _, e := range entries {
			if e.IsDir() && strings.HasPrefix(e.Name(), lab) {
				dirs = append(dirs, filepath.Join(tree, e.Name()))
			}
		}
	}
	return dirs
}

// removeCgroups removes the cgroups of a lab, in which nothing runs any more.
func removeCgroups(lab string) error {
	var errs []error
	for _, dir := range labCgroups(lab + "-") {
		var below []string
		_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				below = append(below, path)
			}
			return nil
		})
		for _, b := range slices.Backward(below) {
			if err := os.Remove(b); err != nil && !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}
