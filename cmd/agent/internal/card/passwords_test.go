package card

import (
	"strings"
	"testing"
)

func TestDefaultPasswords(t *testing.T) {
	const (
		jammy = "#cloud-config\nchpasswd:\n  expire: true\n  list:\n  - ubuntu:ubuntu\n"
		noble = "#cloud-config\nchpasswd:\n  users:\n  - name: ubuntu\n    password: ubuntu\n    type: text\n"
		stock = "#cloud-config\n\nhostname: armbian\n"
		on    = "ssh_pwauth: true\n"
		cure  = "ssh_pwauth: false\n"
	)
	armbian := files{"armbianEnv.txt": "", metaData: ""}
	for name, tc := range map[string]struct {
		image      files
		text, user string
	}{
		"Ubuntu 22.04":           {ubuntu, jammy + on, "ubuntu"},
		"left to the image":      {ubuntu, jammy, "ubuntu"},
		"the last key wins":      {ubuntu, jammy + cure + on, "ubuntu"},
		"Ubuntu 24.04":           {ubuntu, noble + cure, ""},
		"Ubuntu 24.04, opened":   {ubuntu, noble + on, "ubuntu"},
		"in a text block":        {ubuntu, "#cloud-config\nchpasswd:\n  list: |\n    a:b\n    ubuntu:ubuntu\n", "ubuntu"},
		"of the default user":    {ubuntu, "#cloud-config\npassword: ubuntu\n" + on, "ubuntu"},
		"in a template":          {ubuntu, "## template: jinja\n" + jammy + "{% set a = 1 %}\n" + on, "ubuntu"},
		"the owner's password":   {ubuntu, strings.Replace(jammy, ":ubuntu", ":sesame", 1) + on, ""},
		"the Imager's settings":  {ubuntu, imagerUserData + on, ""},
		"Armbian":                {armbian, stock, "root"},
		"Armbian with extlinux":  {files{metaData: "instance_id: armbian\n"}, stock, "root"},
		"Armbian with a user":    {armbian, imagerUserData, "root"},
		"Armbian in parts":       {armbian, "MIME-Version: 1.0\n\n--x\n\n" + stock, "root"},
		"Armbian's, repeated":    {armbian, stock + "chpasswd: {users: [{name: root, password: 1234}]}\n", "root"},
		"Armbian's, replaced":    {armbian, stock + "chpasswd: {users: [{name: root, type: RANDOM}]}\n", ""},
		"Armbian's, switched no": {armbian, stock + "ssh_pwauth: no\n", ""},
	} {
		_, err := tc.image.with(files{userData: tc.text}).card(t).Changes(contents(t, "new"))
		if tc.user == "" && err != nil ||
			tc.user != "" && (causeOf(err) != "card/default-password" || !strings.Contains(err.Error(), "as "+tc.user)) {
			t.Errorf("%s: %v, want the user %q", name, err, tc.user)
		}
		tc.image.with(files{userData: tc.text + cure}).prepared(t, contents(t, "new"))
	}
}
