package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func (f *fake) Certificates(context.Context) ([]Certificate, error) {
	return []Certificate{{Name: "web"}}, f.err
}

func (f *fake) IssueCertificate(_ context.Context, app Application) (Issued, error) {
	return Issued{Dir: app.Name, Files: map[string][]byte{"key.pem": []byte("k")}}, f.told("issue " + app.Name)
}

func (f *fake) RevokeCertificates(_ context.Context, name string) (Revoked, error) {
	return Revoked{Certificates: 2}, f.told("revoke " + name)
}

func (f *fake) Users(context.Context) (Users, error) { return Users{On: true}, f.err }

func (f *fake) SwitchAccess(_ context.Context, on bool) (Switched, error) {
	return Switched{AllKeys: []string{"p"}}, f.told(fmt.Sprintf("access %t", on))
}

func (f *fake) told(what string) error {
	_, err := f.keeps(what, "")
	return err
}

// TestCertificatesOverTheSocket sends every request about applications, and has each refused.
func TestCertificatesOverTheSocket(t *testing.T) {
	a := &fake{}
	var s Server
	s.Answer(GetCertificates, a.Certificates)
	s.Answer(GetUsers, a.Users)
	s.Handle(IssueCertificate, a.IssueCertificate)
	s.Handle(RevokeCertificates, a.RevokeCertificates)
	s.Answer(TurnAccessOn, func(ctx context.Context) (Switched, error) { return a.SwitchAccess(ctx, true) })
	s.Answer(TurnAccessOff, func(ctx context.Context) (Switched, error) { return a.SwitchAccess(ctx, false) })
	c := serve(t, s.Handler())
	if list, err := c.Ask(t.Context(), GetCertificates); err != nil || len(list) != 1 || list[0].Name != "web" {
		t.Errorf("certificates: %+v, %v", list, err)
	}
	if users, err := c.Ask(t.Context(), GetUsers); err != nil || !users.On {
		t.Errorf("users: %+v, %v", users, err)
	}
	for what, request := range map[string]func(context.Context) (string, error){
		"issue web": func(ctx context.Context) (string, error) {
			out, err := c.Call(ctx, IssueCertificate, Application{Name: "web"})
			return out.Dir + string(out.Files["key.pem"]), err
		},
		"revoke web": func(ctx context.Context) (string, error) {
			out, err := c.Call(ctx, RevokeCertificates, "web")
			return fmt.Sprint(out.Certificates), err
		},
		"access true": func(ctx context.Context) (string, error) {
			out, err := c.Ask(ctx, TurnAccessOn)
			return strings.Join(out.AllKeys, ""), err
		},
		"access false": func(ctx context.Context) (string, error) {
			out, err := c.Ask(ctx, TurnAccessOff)
			return strings.Join(out.AllKeys, ""), err
		},
	} {
		a.asked, a.refusal = nil, ""
		want := map[byte]string{'i': "webk", 'r': "2", 'a': "p"}[what[0]]
		if got, err := request(t.Context()); err != nil || got != want || strings.Join(a.asked, ",") != what+" " {
			t.Errorf("%s: %q, %v; the agent heard %q", what, got, err, a.asked)
		}
		a.refusal = "a board is too old"
		if _, err := request(t.Context()); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), a.refusal) {
			t.Errorf("%s: %v, want ErrRefused and why", what, err)
		}
	}
}

func TestNamesOfApplications(t *testing.T) {
	for name, fits := range map[string]bool{"web": true, "web-1.prod_a": true, "7": true, strings.Repeat("a", 63): true,
		"": false, "root": false, "..": false, ".web": false, "-web": false, "a/b": false, "a b": false, "é": false,
		strings.Repeat("a", 64): false, "a\n": false} {
		if err := CheckApplication(name); (err == nil) != fits {
			t.Errorf("%q: %v", name, err)
		}
	}
}
