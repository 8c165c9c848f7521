package agenttest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"muster/agent/control"
)

// Issuer issues anything, writes down what it was asked for, and refuses with a reason.
type Issuer struct {
	Asked       []string
	Refuse      string
	Unconfirmed []string
	On          bool
	Last        control.Application
	Files       map[string][]byte // of each certificate; nil: only a key
}

// Register implements [Routes].
func (f *Issuer) Register(s *control.Server) {
	s.Handle(control.IssueCertificate, f.IssueCertificate)
	s.Handle(control.RevokeCertificates, f.RevokeCertificates)
	s.Answer(control.GetCertificates, f.Certificates)
	s.Answer(control.GetUsers, f.Users)
	s.Answer(control.TurnAccessOn, func(context.Context) (control.Switched, error) { return f.switchAccess(true) })
	s.Answer(control.TurnAccessOff, func(context.Context) (control.Switched, error) { return f.switchAccess(false) })
}

func (f *Issuer) did(what string, args ...any) error {
	f.Asked = append(f.Asked, strings.TrimSpace(what+" "+fmt.Sprint(args...)))
	return refusal(f.Refuse)
}

func (f *Issuer) IssueCertificate(_ context.Context, app control.Application) (control.Issued, error) {
	f.Last = app
	files := f.Files
	if files == nil {
		files = map[string][]byte{"key.pem": []byte("k")}
	}
	issued := control.Issued{Dir: "/var/lib/muster-certs/web", Files: files, Controlled: f.On}
	return issued, f.did("issue "+app.Name, app.Grants)
}

func (f *Issuer) RevokeCertificates(_ context.Context, name string) (control.Revoked, error) {
	return control.Revoked{Certificates: 2, Unconfirmed: f.Unconfirmed}, f.did("revoke " + name)
}

func (f *Issuer) switchAccess(on bool) (control.Switched, error) {
	return control.Switched{AllKeys: []string{"laptop"}}, f.did("access", on)
}

func (f *Issuer) Certificates(context.Context) ([]control.Certificate, error) {
	until := Now.Add(24 * time.Hour)
	return []control.Certificate{{Name: "laptop", Serial: "4a", Board: "pi-2", Issued: Now, Until: &until},
		{Name: "web", Serial: "4b", Board: "pi-1", Issued: Now, Kept: true},
		{Name: "web", Serial: "4c", Board: "pi-1", Issued: Now, Revoked: true}}, nil
}

func (f *Issuer) Users(ctx context.Context) (control.Users, error) {
	issued, err := f.Certificates(ctx)
	return control.Users{On: f.On, Users: []control.User{{Name: "root", Admin: true},
		{Name: "web", Grants: []control.Grant{{Prefix: "app/", Read: true, Write: true}, {Prefix: "one", End: "one\x00",
			Read: true}, {Read: true}, {Prefix: "a", End: "c", Write: true}}, Certificates: issued[1:2]}}}, err
}
