package login

import (
	"strings"
	"testing"
)

func TestTicket(t *testing.T) {
	hashes := map[string][]byte{"web": []byte("hash"), "twin": []byte("hash"), "a.ü": []byte("another hash")}
	// Clients hold tickets across upgrades, so this one must open for ever.
	const held = ticket("muster1.d2Vi.b17tjhdfJJVDbP-__-UOkIrnTY9qhLv6sGdbJWeNjYAqeQ")
	for _, c := range []struct {
		name           string
		ticket         ticket
		user, password string // "": refused
	}{
		{"held by a client", held, "web", "secret"},
		{"odd characters", sealTicket("a.ü", ". \x00ß", hashes["a.ü"]), "a.ü", ". \x00ß"},
		{"an earlier hash", sealTicket("web", "secret", []byte("earlier")), "", ""},
		{"a user without a password", sealTicket("root", "", nil), "", ""},
		{"another user's name", ticket(strings.Replace(string(held), ".d2Vi.", ".dHdpbg.", 1)), "", ""},
		{"cut short", held[:len(held)-4], "", ""},
		{"another spelling", held + "\n", "", ""},
		{"only a name", "muster1.d2Vi", "", ""},
		{"only the prefix", ticketPrefix, "", ""},
	} {
		user, password, ok := c.ticket.open(func(user string) []byte { return hashes[user] })
		if user != c.user || password != c.password || ok != (c.user != "") {
			t.Errorf("%s: %q, %q, %t", c.name, user, password, ok)
		}
	}
	if got := sealTicket("web", "secret", hashes["web"]); got != held {
		t.Errorf("another login gets %s", got)
	}
}
