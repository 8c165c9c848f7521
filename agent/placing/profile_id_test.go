package placing

import (
	"bytes"
	"testing"

	"muster/profiles"
)

func TestProfileIDOutlivesUpgrades(t *testing.T) {
	secret, err := profiles.NewSecret(bytes.NewReader(make([]byte, 32)))
	if err != nil {
		t.Fatal(err)
	}
	const released = "eba4d9991b059640" // the ID that 0.1.0 gives the profile without further keys
	for keys, same := range map[string]bool{
		"":                         true,
		"rollout: {probation: 1d}": true,
		"rollout: {probation: 0}":  false,
		"rollout: {checks: ['http://127.0.0.1:80/']}": false,
		"zones: {a: [pi-1]}":                          false,
		"hostname: 'pi-{id}'":                         false,
	} {
		p, err := profiles.Parse("lab.yaml", []byte("cluster: lab\nboards: 4\nsecret: "+secret.Reveal()+"\n"+keys))
		if err != nil {
			t.Fatal(err)
		}
		if id := ProfileID(p); (id == released) != same {
			t.Errorf("with %q the ID is %s; want equal to %s: %t", keys, id, released, same)
		}
	}
}
