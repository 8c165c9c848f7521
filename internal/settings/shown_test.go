package settings

import "testing"

func TestShown(t *testing.T) {
	const checks = `["http://localhost/a?token=\"private\"", "http://localhost/b", "http://localhost/c#private"]`
	v := Values{checksKey: checks, "backup.to": `"/a#b"`}
	got := v.Shown()
	if got[checksKey] != `["http://localhost/a?...", "http://localhost/b", "http://localhost/c#..."]` ||
		got["backup.to"] != `"/a#b"` || v[checksKey] != checks || Values(nil).Shown() != nil {
		t.Errorf("%v became %v", v, got)
	}
}
