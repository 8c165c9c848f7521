package card

import (
	"slices"
	"strings"
	"testing"
)

func TestWithMemoryCgroup(t *testing.T) {
	for text, want := range map[string]string{
		"root=x resize\n":                        "root=x resize cgroup_enable=memory\n",
		"root=x  ds=nocloud;i=a":                 "root=x  ds=nocloud;i=a cgroup_enable=memory",
		"quiet root=x \r\n\r\n":                  "quiet root=x cgroup_enable=memory\n",
		"root=x cgroup_enable=memory quiet \r\n": "root=x cgroup_enable=memory quiet \r\n",
		"root=x cgroup_enable=cpuset,memory":     "root=x cgroup_enable=cpuset,memory",
		"root=x cgroup_enable=cpuset":            "root=x cgroup_enable=cpuset cgroup_enable=memory",
		"root=x cgroup_enable=memory cgroup_disable=memory": "root=x cgroup_enable=memory cgroup_disable=memory " +
			"cgroup_enable=memory",
		"root=x\ncgroup_enable=memory\n": "",
		"nfsroot=x\n":                    "",
		"":                               "",
	} {
		if got, err := withMemoryCgroup(text); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v, want %q", text, got, err, want)
		}
	}
}

func TestWithoutInstanceID(t *testing.T) {
	for text, want := range map[string]string{
		"root=x ds=nocloud;i=rpi-imager-17 quiet\n": "root=x ds=nocloud quiet\n",
		"root=x ds=nocloud;i=a\r\n":                 "root=x ds=nocloud\r\n",
		"ds=nocloud;h=pi;i=a;s=file:///boot/":       "ds=nocloud;h=pi;s=file:///boot/",
		"root=x ds=nocloud other=a;i=b":             "root=x ds=nocloud other=a;i=b",
	} {
		if got := withoutInstanceID(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestCmdlinePaths(t *testing.T) {
	for config, want := range map[string][]string{
		"#cmdline=other.txt\n": {"cmdline.txt"},
		"[all]\r\nos_prefix=current/\r\n[tryboot]\r\nos_prefix=new/\r\n[all]\r\n": {
			"current/cmdline.txt", "cmdline.txt"},
		"cmdline=/line.txt\n":  {"line.txt"},
		"cmdline=../outside\n": nil,
	} {
		if got := slices.Compact(cmdlinePaths(config)); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", config, got, want)
		}
	}
}

func TestCmdlineInAnotherEncoding(t *testing.T) {
	for _, text := range []string{byteOrderMark + "root=x\n", "\xff\xfer\x00o\x00o\x00t\x00=\x00"} {
		if _, err := withMemoryCgroup(text); err == nil || !strings.Contains(err.Error(), "UTF-8") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
