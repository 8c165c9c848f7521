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

func TestRevokedSince(t *testing.T) {
	works := Entry{Serial: serial(1), Name: "web"}
	revoked := Entry{Serial: serial(1), Name: "web", Revoked: true}
	for name, c := range map[string]struct {
		earlier, now Register
		want         int
	}{
		"revoked":         {Register{works}, Register{revoked}, 1},
		"still valid":     {Register{works}, Register{works}, 0},
		"revoked earlier": {Register{revoked}, Register{revoked}, 0},
		"issued again":    {Register{works}, Register{revoked, {Serial: serial(2), Name: "web"}}, 0},
		"not known":       {Register{works}, nil, 0},
	} {
		if got := c.now.RevokedSince(c.earlier); len(got) != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}
