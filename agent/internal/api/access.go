package api

import (
	"slices"

	"muster/agent/control"
	"muster/agent/internal/monitor"
)

// access prefers the local endpoint: it follows the members.
func (v *View) access() control.Access {
	t := v.Target
	a := control.Access{CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key, Page: v.Page.LocalURL,
		PageToken: v.Page.Token}
	if v.Profile == nil || v.Profile.Etcd.TLS && t.Files.CA == "" {
		// Whoever evaluates this keeps it: no address is better than one without
		// the certificates that it needs.
		return control.Access{Endpoints: []string{}}
	}
	switch {
	case v.LocalEndpoint != "" && t.Files.CA != "":
		a.Endpoints = []string{"https://" + v.LocalEndpoint}
	case v.LocalEndpoint != "":
		a.Endpoints = []string{"http://" + v.LocalEndpoint}
	default:
		a.Endpoints = v.members()
	}
	return a
}

// members are the client URLs of all members that are known, sorted.
func (v *View) members() []string {
	urls := append(monitor.ClientURLs(v.Reading.Members), v.Target.Endpoints...)
	slices.Sort(urls)
	return orEmpty(slices.Compact(urls))
}
