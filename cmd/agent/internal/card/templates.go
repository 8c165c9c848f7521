package card

import (
	"io/fs"
	"strings"

	"muster/packaging"
)

// vendorDataFor returns the hook for the package with this hash, as packaging/card.sh writes it.
func vendorDataFor(hash string) (string, error) {
	text, err := fs.ReadFile(packaging.CardFiles, vendorData)
	return strings.Replace(string(text), "@SHA256@", hash, 1), err
}

// applicationUserData returns the user-data of an application, as packaging/applications.sh writes it.
func applicationUserData(application string) (string, error) {
	var parts [3]string
	for i, name := range []string{userData, application + ".sh", "muster-replica"} {
		text, err := fs.ReadFile(packaging.CardFiles, "applications/"+name)
		if err != nil {
			return "", err
		}
		parts[i] = string(text)
	}
	common, steps, replica := parts[0], parts[1], parts[2]
	steps = strings.Replace(steps, "@MUSTER-REPLICA@\n", replica, 1)
	text := strings.Replace(common, "    @STEPS@\n", indented(steps, "    "), 1)
	return strings.ReplaceAll(text, "@APPLICATION@", application), nil
}

// setupItem returns the one item of an application's bootcmd, without indentation.
func setupItem(application string) (string, error) {
	text, err := applicationUserData(application)
	_, item, _ := strings.Cut(text, "\nbootcmd:")
	return strings.TrimPrefix(strings.ReplaceAll(item, "\n  ", "\n"), "\n"), err
}

func indented(text, indent string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" {
			out.WriteString(indent)
		}
		out.WriteString(line)
	}
	return out.String()
}
