package applications

import (
	"os/exec"
	"testing"
)

func TestEnvironment_AShellReadsThePathAsText(t *testing.T) {
	const dir = "/my certs/$(echo ran)/`echo ran`/it's \"x\"; \\"
	env := environment(dir, []string{"https://[::1]:2379", "https://10.0.0.2:2379"}, "web", "secret")
	out, err := exec.Command("sh", "-c", string(env)+`printf '%s|' "$ETCDCTL_ENDPOINTS" "$ETCDCTL_KEY"`).CombinedOutput()
	if want := "https://[::1]:2379,https://10.0.0.2:2379|" + dir + "/key.pem|"; err != nil || string(out) != want {
		t.Errorf("a shell reads %q, %v; want %q from\n%s", out, err, want, env)
	}
}

func TestEnvironment_ALineBreakMakesNoNewVariable(t *testing.T) {
	env := environment("/a\nFORGED=1\n", []string{"https://a"}, "web", "")
	out, err := exec.Command("sh", "-c", string(env)+`printf %s "$ETCDCTL_ENDPOINTS$FORGED"`).CombinedOutput()
	if err != nil || string(out) != "https://a" {
		t.Errorf("a shell reads %q, %v from\n%s", out, err, env)
	}
}
