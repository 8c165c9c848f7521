// Package profiles defines the profile, the one YAML file that configures all boards of a fleet. The profile contains a
// secret, from which each board derives the fleet's keys and issues its own certificates, so boards need no individual
// setup. The package does not depend on which board it runs on.
//
// [Parse] is strict and reports all mistakes at once, each with file, line, key and the accepted values. A typo must be
// found before a board acts on it, because the board has no keyboard.
//
// # Spellings
//
// A value is first parsed in the strict spelling that [Profile.YAML] prints, and only then in other common spellings
// ("1 day", "no", "2 GiB"). A new spelling therefore never changes the meaning of a stored profile. Boards send each
// other only the strict spelling. [Flaws] finds settings that are valid but cannot work.
//
// # The secret
//
// The boards share a single 256-bit secret. HKDF-SHA256 (RFC 5869) derives the gossip key (AES-256), the key of the
// certificate authority (ECDSA P-256) and a fingerprint from it. Each has its own label, and is bound to the cluster's
// name. The authority's key and subject depend only on the secret and that name, so every board computes the same
// authority and nothing has to be distributed. It also means that anyone who has the secret can issue certificates (see
// SECURITY.md).
//
// Beacons carry the cluster's name and a truncated fingerprint, so that a board with a wrong secret can report that
// instead of being silently ignored.
//
// No text that leaves this package contains the secret, not even an error about a misplaced one. The exceptions are
// [Secret.Reveal], [Profile.YAML] with reveal, and the profile from [New]. The secret never appears in a log or a
// process list. Files that hold it have mode 0600, except that the service's group may read the installed profile.
//
// # Certificates
//
// etcd's peer and client traffic use mutual TLS by default. Each board issues its own certificate for all its current
// addresses, because the kernel may connect from any of them, and reissues it when they change. Certificates are valid
// from the Unix epoch to the year 9999, because a board without a clock battery starts in the past.
//
// The agent calls etcd with a separate certificate, as etcd's user root: with access control on, no other user may
// change the membership. That certificate has no host names, whereas the peer port requires the name localhost. Board
// certificates have that name.
//
// # Secret rotation
//
// The authorities of all of a fleet's secrets have the same subject, because a board that knows only the current secret
// must compute the same authority as the others. Key IDs and serial numbers distinguish them. During a rotation,
// certificates are sent with the next authority's certificate, cross-signed by the previous one. A program that loaded
// ca.pem once therefore works until the previous secret is retired.
package profiles
