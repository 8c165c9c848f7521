package control

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// Certificate describes a certificate that was issued to an application, as `agent cert list -o json` prints it. Its
// JSON keys must stay compatible, like those of [Status].
type Certificate struct {
	Name    string     `json:"name"`   // the application's name, which is also its etcd user
	Serial  string     `json:"serial"` // in hexadecimal
	Board   string     `json:"board"`  // the name of the board that issued it
	Issued  time.Time  `json:"issued"` // according to that board's clock
	Until   *time.Time `json:"until"`  // nil if the certificate does not expire
	Kept    bool       `json:"kept"`   // that board stores it in /var/lib/muster-certs and renews it
	Revoked bool       `json:"revoked"`
	Gateway bool       `json:"gateway"` // it is for a client that uses JSON over HTTP
	// Ended is true if the certificate was made with a secret that `agent expel` or `agent rotate --finish` has since
	// retired.
	Ended bool `json:"ended"`
	// Former is true if the certificate was made with the old secret of a rotation. The boards already use the new
	// secret, and the certificate stops working with `agent rotate --finish`.
	Former bool `json:"former,omitempty"`
}

// Works reports whether the members accept the certificate at the given time.
func (c Certificate) Works(now time.Time) bool {
	return !c.Revoked && !c.Ended && (c.Until == nil || !c.Until.Before(now))
}

// Succeeds reports whether c can replace a certificate that was made with the old secret. Both must be of the same
// kind, because a certificate that a board stores for itself is of no use on another machine.
func (c Certificate) Succeeds(former Certificate, now time.Time) bool {
	return c.Name == former.Name && c.Kept == former.Kept && c.Gateway == former.Gateway && !c.Former && c.Works(now)
}

// Application is a request for an application's certificate.
type Application struct {
	Name    string  `json:"name"`
	Grants  []Grant `json:"grants"`  // if empty, the user's permissions stay as they are
	Gateway bool    `json:"gateway"` // the client uses JSON over HTTP, and logs in with a password
	// Dir is the directory in which the caller will store the files. If it is "", the agent stores and renews them.
	Dir  string `json:"dir"`
	Days int    `json:"days"` // how long the certificate is valid, or 0 for no expiry
}

// Issued is the response to a request for a certificate.
type Issued struct {
	Dir string `json:"dir"` // the directory of the files
	// Files has the contents of the files by name, for the caller to write to Dir. It is empty if the agent has written
	// them.
	Files map[string][]byte `json:"files"`
	Rights
}

// Rights says what an application may do after its certificate was issued.
type Rights struct {
	// Controlled is true if access control is on, which means that etcd enforces the grants.
	Controlled bool `json:"access_on"`
	// Pending is true if access control is off only until all members run this version with TLS.
	Pending bool `json:"access_pending,omitempty"`
	// NoKeys is true if the application may neither read nor write any key while access control is on.
	NoKeys bool `json:"no_keys,omitempty"`
	// Removed has the permissions that the application had before this request, and no longer has in full.
	Removed []Grant `json:"removed,omitempty"`
}

// Revoked is the response to a request to revoke an application's certificates.
type Revoked struct {
	Certificates int `json:"certificates"`
	// Unconfirmed names the boards that may still accept the certificates: every online board and every member that has
	// not confirmed the revocation.
	Unconfirmed []string `json:"unconfirmed"`
}

// NotConfirmedText says that boards have not confirmed a revocation.
func NotConfirmedText(boards []string) string {
	return "these boards have not confirmed the revocation, and may still accept the certificate: " +
		strings.Join(boards, ", ")
}

var applicationName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// CheckApplication validates the name of an application. The name must be usable both as an etcd user and as the name
// of a directory.
func CheckApplication(name string) error {
	switch {
	case !applicationName.MatchString(name):
		return fmt.Errorf("invalid name %q: use up to 63 letters, digits, '.', '_' and '-', and start with a letter "+
			"or a digit", name)
	case name == "root":
		return errors.New("the name root is reserved for the agents' own etcd user, which has full access. Choose " +
			"another name")
	}
	return nil
}
