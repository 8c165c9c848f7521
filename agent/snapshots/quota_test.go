package snapshots

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"muster/bootstrap"
)

func TestQuotaRefusal(t *testing.T) {
	const most = 900
	for _, c := range []struct {
		size, quota int64 // MiB
		remedy      string
	}{
		{90, 100, ""},
		{91, 100, "`quota: 256MiB`"},
		{20, 16, "`quota: 64MiB`"},
		{20, 0, ""},
		{901, 100, "`quota: 900MiB`"},
		{901, most, ""},
		{1000, 2048, "--prefix"},
	} {
		got := Limits{Quota: c.quota << 20, QuotaOn: "a"}.refusal(oldSnapshot, c.size<<20, most<<20).Text()
		if (got == "") != (c.remedy == "") || !strings.Contains(got, c.remedy) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func smallVoters(mib int64) bootstrap.Capacity {
	return bootstrap.Capacity{Memory: mib << 20, Board: "pi"}
}

func TestQuotaRefusal_SmallBoards(t *testing.T) {
	for _, c := range []struct {
		data        oldData
		size, quota int64 // MiB; the voters hold 100
		remedy      string
	}{
		{oldKeys, 20, 16, "`agent profile set etcd.quota=64MiB`"},
		{oldKeys, 70, 16, "`agent profile set etcd.quota=100MiB`"},
		{oldKeys, 95, 100, "pi can hold only 100MiB of data with its 512MiB of memory; restore only some"},
		{oldKeys, 300, 2048, ""},
		{oldSnapshot, 95, 16, "`quota: 100MiB`"},
		{oldSnapshot, 95, 100, ""},
		{oldSnapshot, 300, 100, "--prefix KEY`; or give the voters 1716MiB"},
		{oldMember, 300, 100, "`quota: 335MiB`"},
	} {
		got := Limits{c.quota << 20, "a", smallVoters(512)}.refusal(c.data, c.size<<20, 8<<30).Text()
		if (got == "") != (c.remedy == "") || !strings.Contains(got, c.remedy) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// TestQuotaRefusal_FollowingItEndsIt also wants no quota that the voters would warn of, unless the data is here already.
func TestQuotaRefusal_FollowingItEndsIt(t *testing.T) {
	advice := regexp.MustCompile(`quota(?:: |=)(\d+)MiB|voters (\d+)MiB`)
	for data := range oldMember + 1 {
		for size := int64(17 << 20); size < 400<<20; size += 3<<20 + 1 {
			l := Limits{16 << 20, "a", smallVoters(512)}
			for step := 0; l.refusal(data, size, 8<<30).ID != ""; step++ {
				text := l.refusal(data, size, 8<<30).Text()
				m := advice.FindStringSubmatch(text)
				if m == nil || step == 2 {
					t.Fatalf("%d bytes of kind %d, after %d steps: %s", size, data, step, text)
				}
				if n, _ := strconv.ParseInt(m[1]+m[2], 10, 64); m[1] == "" {
					l.Voters = smallVoters(n)
				} else if l.Quota = n << 20; l.Quota > l.Voters.Database() && data != oldMember {
					t.Errorf("the voters hold %d bytes: %s", l.Voters.Database(), text)
				}
			}
		}
	}
}
