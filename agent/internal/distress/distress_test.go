package distress

import (
	"bytes"
	"reflect"
	"testing"

	"muster/agent/control"
)

func TestOnlyTheFleetOpensACall(t *testing.T) {
	ours, next, foreign := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32), bytes.Repeat([]byte{3}, 32)
	call := control.Distress{Board: "b1", Why: "there is no address on eth0 yet", Addresses: []string{"10.0.0.2"}}
	sealed := seal(ours, call)
	if bytes.Contains(sealed, []byte("eth0")) {
		t.Errorf("the call is readable: %q", sealed)
	}
	changed := bytes.Clone(sealed)
	changed[len(changed)/2] ^= 1
	for _, tt := range []struct {
		name     string
		keys     [][]byte
		datagram []byte
		opens    bool
	}{
		{"the same secret", [][]byte{ours, nil}, sealed, true},
		{"during a rotation", [][]byte{next, ours}, sealed, true},
		{"another fleet", [][]byte{foreign, nil}, sealed, false},
		{"a changed bit", [][]byte{ours}, changed, false},
		{"a stump", [][]byte{ours}, sealed[:5], false},
	} {
		if got, ok := open(tt.keys, tt.datagram); ok != tt.opens || ok && !reflect.DeepEqual(got, call) {
			t.Errorf("%s: %+v, %t", tt.name, got, ok)
		}
	}
}
