package postgresql

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
)

func randomBytes() []byte {
	random := make([]byte, 16)
	rand.Read(random)
	return random
}

func newPassword() string { return hex.EncodeToString(randomBytes()) }

func newVerifier(password string) string { return verifier(password, randomBytes(), 4096) }

// verifier returns what PostgreSQL stores for a password, as in RFC 5803.
func verifier(password string, salt []byte, rounds int) string {
	salted, _ := pbkdf2.Key(sha256.New, password, salt, rounds, sha256.Size) // fails only for an impossible length
	derive := func(label string) []byte {
		mac := hmac.New(sha256.New, salted)
		mac.Write([]byte(label))
		return mac.Sum(nil)
	}
	stored := sha256.Sum256(derive("Client Key"))
	text := base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", rounds, text(salt), text(stored[:]), text(derive("Server Key")))
}

// verifies reports whether a stored verifier is that of the password.
func verifies(stored, password string) bool {
	var rounds int
	var rest string
	if _, err := fmt.Sscanf(stored, "SCRAM-SHA-256$%d:%s", &rounds, &rest); err != nil {
		return false
	}
	encoded, _, _ := strings.Cut(rest, "$")
	salt, err := base64.StdEncoding.DecodeString(encoded)
	return err == nil && verifier(password, salt, rounds) == stored
}

// passwordCheck remembers its last answer, because hashing a password is slow on purpose.
type passwordCheck struct {
	stored, password string
	matches          bool
}

func (c *passwordCheck) verifies(stored, password string) bool {
	if stored != c.stored || password != c.password {
		*c = passwordCheck{stored, password, verifies(stored, password)}
	}
	return c.matches
}
