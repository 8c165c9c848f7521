package packaging

import (
	"fmt"
	"strings"
	"testing"
)

// Each state lasts until the second that the case gives for it.
const bootInSeconds = `now=0
sleep() { now=$((now + $1)); }
step() { :; }
systemctl() {
  case $* in
  *=Job\ cloud-final.service) [ $now -ge $finalEnds ] || echo 163 ;;
  *=ActiveState\ cloud-final.service) if [ $now -ge $finalStarts ]; then echo activating; else echo inactive; fi ;;
  *=ActiveState\ userconfig.service) if [ $now -lt $dialogEnds ]; then echo activating; else echo inactive; fi ;;
  *) echo "unexpected: $*" >&2; exit 1 ;;
  esac
}
. applications/packages.sh
await_cloud_init
echo $now`

func TestSetupWaitsForCloudInitButNotForAPerson(t *testing.T) {
	const never = 1000
	for name, c := range map[string]struct{ dialogEnds, finalStarts, finalEnds, want int }{
		"no cloud-init":                 {0, 0, 0, 0},
		"a slow boot and a long runcmd": {0, 100, 600, 600},
		"a dialog that has its answers": {6, 6, 600, 600},
		"a dialog that nobody answers":  {never, never, never, 20},
		"a runcmd beside the dialog":    {never, 0, 600, 600},
	} {
		boot := fmt.Sprintf("dialogEnds=%d finalStarts=%d finalEnds=%d\n", c.dialogEnds, c.finalStarts, c.finalEnds)
		if got := strings.TrimSpace(run(t, nil, "sh", "-uc", boot+bootInSeconds)); got != fmt.Sprint(c.want) {
			t.Errorf("%s: the setup starts after %s s, want %d", name, got, c.want)
		}
	}
}
