package profiles

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hpke"
	"errors"
	"fmt"
)

// With returns the profile with another secret.
func (p *Profile) With(s Secret) *Profile {
	next := *p
	next.Secret, next.SecretFile = s, ""
	return &next
}

// nameLength is how much of a fingerprint names a secret among those of one fleet.
const nameLength = 8

// SecretName tells the secret from others that the fleet had or will have: the first 8 hex digits of its fingerprint.
func (p *Profile) SecretName() string { return p.Fingerprint()[:nameLength] }

// LeaveNext seals the secret that replaces this profile's, for boards that are off meanwhile: whoever has the former
// one can open it. rotationID names the next secret, and is used once.
func (p *Profile) LeaveNext(next Secret, rotationID string) []byte {
	return p.nextCipher(rotationID).Seal(nil, make([]byte, nonceBytes), next.bytes(), nil)
}

// FindNext opens what LeaveNext has sealed. The error says that it was sealed by another secret, or for another
// rotation.
func (p *Profile) FindNext(sealed []byte, rotationID string) (Secret, error) {
	raw, err := p.nextCipher(rotationID).Open(nil, make([]byte, nonceBytes), sealed, nil)
	if err != nil || len(raw) != secretBytes {
		return Secret{}, errors.New("cannot decrypt the fleet's new secret with this board's current secret")
	}
	return secretOf([secretBytes]byte(raw)), nil
}

// nonceBytes is the standard size for GCM. The nonce is always zero: each key seals one secret.
const nonceBytes = 12

func (p *Profile) nextCipher(rotationID string) cipher.AEAD {
	block, err := aes.NewCipher(p.derive(labelNext+"/"+rotationID, 32))
	if err != nil {
		panic("internal error (a bug to report): cannot set up the cipher for the new secret: " +
			err.Error()) // only for other lengths of the key
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("internal error (a bug to report): cannot set up the cipher for the new secret: " +
			err.Error()) // only for other ciphers
	}
	return aead
}

// Receiver takes a secret from another board. What was sealed for it nobody opens later: its key is never written down,
// so that recorded gossip and a card that was stolen afterwards do not lead to the next secret.
type Receiver struct{ key hpke.PrivateKey }

// NewReceiver draws the key.
func NewReceiver() (*Receiver, error) {
	key, err := hpke.DHKEM(ecdh.X25519()).GenerateKey()
	if err != nil {
		return nil, fmt.Errorf("internal error (a bug to report): cannot generate a key for receiving the new "+
			"secret: %w", err)
	}
	return &Receiver{key}, nil
}

// Key is what the sender needs.
func (r *Receiver) Key() []byte { return r.key.PublicKey().Bytes() }

// SealFor seals a secret for a Receiver with that key (HPKE, RFC 9180). about says what it is for, and must be the same
// when it is opened.
func (s Secret) SealFor(key []byte, about string) ([]byte, error) {
	to, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(key)
	if err != nil {
		return nil, fmt.Errorf("cannot encrypt the secret, because the recipient sent an invalid public key: %w", err)
	}
	sealed, err := hpke.Seal(to, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(about), s.bytes())
	if err != nil {
		return nil, fmt.Errorf("cannot encrypt the secret: %w", err)
	}
	return sealed, nil
}

// Open opens what SealFor has sealed.
func (r *Receiver) Open(sealed []byte, about string) (Secret, error) {
	raw, err := hpke.Open(r.key, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(about), sealed)
	if err != nil {
		return Secret{}, fmt.Errorf("cannot decrypt the secret, which is damaged or was encrypted for a different "+
			"request: %w", err)
	}
	if len(raw) != secretBytes {
		return Secret{}, fmt.Errorf("the sender did not send a valid secret: the decrypted secret is %d bytes long "+
			"instead of %d", len(raw), secretBytes)
	}
	return secretOf([secretBytes]byte(raw)), nil
}
