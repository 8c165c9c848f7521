package profiles

import "testing"

func TestBoardAddress(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.5": "10.0.0.5:7946", " 10.0.0.5 ": "10.0.0.5:7946", "10.0.0.5:17946": "10.0.0.5:17946",
		"pi-1.local": "pi-1.local:7946", "pi@pi-1": "pi-1:7946", "10.0.0.5:2379": "10.0.0.5:7946",
		"https://10.0.0.5:7980/?token=x": "10.0.0.5:7946", "fd00::5": "[fd00::5]:7946", "[fd00::5]": "[fd00::5]:7946",
		"[fd00::5]:17946": "[fd00::5]:17946", "fe80::5%en0": "[fe80::5%en0]:7946",
		"": "", "10.0.0.256": "", "pi-1:0": "", "pi-1:70000": "", "0.0.0.0": "", "two words": "",
	} {
		got, err := defaults().BoardAddress(text)
		if (err != nil) != (want == "") || err == nil && got.String() != want {
			t.Errorf("%q: %v, %v; want %q", text, got, err, want)
		}
	}
}
