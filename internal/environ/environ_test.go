package environ

import (
	"slices"
	"testing"
)

func TestClean(t *testing.T) {
	kept, removed := Clean([]string{"PATH=/bin", "https_proxy=x", "ETCD_NAME=a", "ETCD_NAME=b", "GOMEMLIMIT=1GiB",
		"GRPC_GO_LOG_SEVERITY_LEVEL=info", "GODEBUG=http2debug=2,gctrace=1,fips140=only", "MUSTER_NAME=ETCD_",
		"NOTIFY_SOCKET=/run/notify"})
	if want := []string{"PATH=/bin", "GOMEMLIMIT=1GiB", "GODEBUG=gctrace=1", "MUSTER_NAME=ETCD_",
		"NOTIFY_SOCKET=/run/notify"}; !slices.Equal(kept, want) {
		t.Errorf("kept %q, want %q", kept, want)
	}
	if want := []string{"ETCD_NAME", "GODEBUG", "GRPC_GO_LOG_SEVERITY_LEVEL", "https_proxy"}; !slices.Equal(removed,
		want) {
		t.Errorf("removed %q, want %q", removed, want)
	}
	// The daemon starts itself anew for as long as something is removed.
	for _, clean := range [][]string{kept, {"GODEBUG="}} {
		if _, again := Clean(clean); again != nil {
			t.Errorf("%q: removed %q", clean, again)
		}
	}
}
