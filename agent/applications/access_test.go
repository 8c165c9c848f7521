package applications

import (
	"reflect"
	"testing"
	"time"

	"muster/agent/control"
)

func TestAudit(t *testing.T) {
	issued := []control.Certificate{{Name: "admin"}, {Name: "admin"}, {Name: "late"}, {Name: "old", Revoked: true},
		{Name: "web"}}
	users := []control.User{{Name: "admin", Admin: true}, {Name: "old", Admin: true}, {Name: "root", Admin: true},
		{Name: "web"}}
	for on, want := range map[bool]control.AccessAudit{
		true:  {Admins: []string{"admin"}, Missing: []string{"late"}},
		false: {Admins: []string{"admin"}},
	} {
		if got := Audit(control.Users{On: on, Users: users}, issued, time.Now()); !reflect.DeepEqual(got, want) {
			t.Errorf("with access control on: %t: got %+v, want %+v", on, got, want)
		}
	}
}
