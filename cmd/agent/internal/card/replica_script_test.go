package card

import (
	"strings"
	"testing"
)

func TestCopiedSetupWithTheOldReplicaScript(t *testing.T) {
	current := strings.Replace(mustUserData(t, "postgresql"), "scope: main", "scope: mine", 1) + "locale: false\n"
	old := strings.Replace(current, indented(read(t, "../../../../packaging/applications/muster-replica"), "    "),
		indented(read(t, "testdata/muster-replica-0.4.0"), "    "), 1)
	edited := strings.Replace(old, "--since=-30s", "--since=-60s", 1)
	const template = "## template: jinja\n"
	windows := strings.NewReplacer("\n", "\r\n").Replace
	for name, tc := range map[string]struct {
		card                files
		before, after, says string
	}{
		"unedited":     {piOS, old, current, "replace the script muster-replica"},
		"from Windows": {piOS, windows(old), windows(current), "replace the script muster-replica"},
		"booted":       {bootedPiOS, old, current, "Update the script on older SD cards"},
		"edited":       {piOS, edited, edited, "Remove that setup"},
		"a template":   {piOS, template + old, template + old, "Remove that setup"},
		"up to date":   {piOS, current, current, ""},
	} {
		for _, application := range []string{"", "postgresql"} {
			want := contents(t, "new")
			want.Application = application
			after, shown := tc.card.with(files{userData: tc.before}).prepared(t, want)
			if after[userData] != tc.after || !strings.Contains(shown, tc.says) ||
				strings.Contains(shown, "last copy") != (tc.says != "") {
				t.Errorf("%s, with %q:\n%s", name, application, shown)
			}
		}
	}
}
