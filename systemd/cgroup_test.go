package systemd

import "testing"

func TestNoMemoryCgroup(t *testing.T) {
	const v1, v2 = "proc/cgroups=cpu\t0\t9\t1\n", "sys/fs/cgroup/cgroup.controllers=cpu io"
	for name, c := range map[string]struct {
		files []string
		want  bool
	}{
		"unreadable":     {},
		"disabled":       {[]string{v1 + "memory\t0\t9\t0\n"}, true},
		"bound to v1":    {[]string{v1 + "memory\t4\t9\t1\n", v2}, false},
		"only in v2":     {[]string{v1, v2 + " memory\n"}, false},
		"disabled in v2": {[]string{v1, v2}, true},
		"a container":    {[]string{v1, v2, "sys/fs/cgroup/cgroup.type=domain"}, false},
	} {
		if got := noMemoryCgroup(tree(c.files)); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
