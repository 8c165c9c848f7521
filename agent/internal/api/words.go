package api

import "muster/bootstrap"

func text(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// Texts are warnings as owners read them.
func Texts(warnings []bootstrap.Warning) []string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.Text)
	}
	return all
}

// ids are warnings as programs read them.
func ids(warnings []bootstrap.Warning) []string {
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
