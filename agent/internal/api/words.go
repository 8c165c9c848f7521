package api

import "muster/bootstrap"

func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// WarningTexts are warnings as owners read them.
func WarningTexts(warnings []bootstrap.Warning) []string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.Text)
	}
	return all
}

// warningIDs are warnings as programs read them.
func warningIDs(warnings []bootstrap.Warning) []string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.Name)
	}
	return all
}

func orEmpty(s []string) []string {
	if s == nil {
		return []string{}
	}
	return s
}
