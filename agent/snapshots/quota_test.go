package snapshots

import (
	"strings"
	"testing"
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
		got := quotaRefusal(c.size<<20, c.quota<<20, most<<20, "a")
		if (got == "") != (c.remedy == "") || !strings.Contains(got, c.remedy) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
