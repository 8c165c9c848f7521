// Package profiles defines the YAML profile that all boards of a fleet share, the fleet's secret, the keys derived from
// it, and the certificates that a board issues to itself. It does not know which board it runs on.
//
// [Parse] is strict and reports all mistakes at once, each with file, line, key and the accepted values. A typo must be
// found before a board acts on it, because the board has no keyboard.
//
// # Spellings
//
// Each key first tries the clean spelling, which the first releases demanded, and only then the other usual ones
// ("1 day", "no", "2 GiB"). So no profile changes its meaning. Whatever a board stores or sends has the clean spelling
// ([Clean], [Profile.YAML]), because an older version may have to read it. [Flaws] finds valid settings that cannot work.
//
// # The secret
//
// The boards share only one 256-bit secret. HKDF-SHA256 (RFC 5869) derives from it, bound to the cluster's name and
// under separate labels, the gossip key (AES-256), the key of the certificate authority (ECDSA P-256), and a
// fingerprint. Every board computes the same authority, so nothing has to be distributed; its key and subject depend
// only on the secret and the cluster's name. Whoever holds the secret is the authority: see docs/operate/security.md.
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
// certificates of every version have that name, so an upgrade needs no transition.
//
// # Secret rotation
//
// The authorities of all of a fleet's secrets have the same subject, because a board that knows only the current secret
// must compute the same authority as the others. Key IDs and serial numbers distinguish them. During a rotation,
// certificates are sent with the next authority's certificate, cross-signed by the previous one. A program that loaded
// ca.pem once therefore works until the previous secret is retired.
package profiles
