package rotation

import (
	"testing"

	"muster/agent/internal/peer/peertest"
)

func TestMessagesKeepTheirBytes(t *testing.T) {
	peertest.RoundTrip(t, keyMessages, `{"format":1,"meet":"ask","signer":"AQ==","signature":"Ag=="}`)
	peertest.RoundTrip(t, secretMessages, `{"format":1,"secret":"ask","order":"o","key":"AQ==","signature":"Ag=="}`,
		`{"format":1,"secret":"answer","order":"o","only":{"b":"AQ=="},"sealed":"Ag=="}`)
}
