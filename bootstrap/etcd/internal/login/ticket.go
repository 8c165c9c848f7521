package login

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// ticket is the token that a client gets for its password: "muster1.USER.SEALED", both parts in base64.
//
// SEALED is the password, encrypted under a key that derives from the user's salted password hash. Every member has
// that hash and no client can read it, so a ticket needs no key file, outlives a rotation of the fleet's secret, and
// ends with the hash. All logins of a user get the same ticket, so a member keeps one session for each user.
type ticket string

const ticketPrefix = "muster1."

var ticketEncoding = base64.RawURLEncoding

func sealTicket(user, password string, hash []byte) ticket {
	gcm := ticketCipher(hash)
	nonce := keyed(hash, "muster/v1/ticket/nonce/"+password)[:gcm.NonceSize()]
	return ticket(ticketPrefix + ticketEncoding.EncodeToString([]byte(user)) + "." +
		ticketEncoding.EncodeToString(gcm.Seal(nonce, nonce, []byte(password), []byte(user))))
}

// open returns the user and the password, if the ticket was sealed under the user's present hash. hashOf returns nil
// for a user that has no password or does not exist.
func (t ticket) open(hashOf func(user string) []byte) (user, password string, ok bool) {
	first, second, _ := strings.Cut(strings.TrimPrefix(string(t), ticketPrefix), ".")
	// Bad base64 fails the last comparison.
	name, _ := ticketEncoding.DecodeString(first)
	sealed, _ := ticketEncoding.DecodeString(second)
	hash := hashOf(string(name))
	gcm := ticketCipher(hash)
	if len(hash) == 0 || len(sealed) < gcm.NonceSize() {
		return "", "", false
	}
	plain, err := gcm.Open(nil, sealed[:gcm.NonceSize()], sealed[gcm.NonceSize():], name)
	if err != nil || sealTicket(string(name), string(plain), hash) != t {
		return "", "", false
	}
	return string(name), string(plain), true
}

func ticketCipher(hash []byte) cipher.AEAD {
	// Neither fails for a key of 32 bytes.
	block, _ := aes.NewCipher(keyed(hash, "muster/v1/ticket/key"))
	gcm, _ := cipher.NewGCM(block)
	return gcm
}

func keyed(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
