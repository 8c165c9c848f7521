package agent

import (
	"fmt"
	"strings"
	"testing"
)

func TestIgnoredWarning(t *testing.T) {
	if got := ignoredWarning([]string{"HTTPS_PROXY", "GODEBUG"}).Text(); got != "" {
		t.Errorf("variables of other programs: %s", got)
	}
	got := ignoredWarning([]string{"ETCD_MAX_TXN_OPS", "ETCD_VERIFY", "HTTPS_PROXY"}).Text()
	if !strings.Contains(got, ": ETCD_MAX_TXN_OPS (use etcd.max_txn_ops), ETCD_VERIFY; ") {
		t.Errorf("got %s", got)
	}
	var many []string
	for i := range ignoredShown + 5 {
		many = append(many, fmt.Sprint("ETCD_", i))
	}
	if got := ignoredWarning(many).Text(); strings.Count(got, "ETCD_") != ignoredShown || !strings.Contains(got, "and 5 more") {
		t.Errorf("got %s", got)
	}
}
