package api

import (
	"slices"

	"muster/agent/control"
	"muster/agent/internal/monitor"
)

// access tells a local client how to reach the cluster. It prefers the local endpoint, which follows membership
// changes.
func (v *View) access() control.Access {
	t := v.Target
	a := control.Access{CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key, Page: v.Page.LocalURL,
		PageToken: v.Page.Token}
	if v.Profile == nil || v.Profile.Etcd.TLS && t.Files.CA == "" {
		// Callers keep the result, so return no address rather than one without the certificates that it needs.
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

// members returns the client URLs of all known members, sorted.
func (v *View) members() []string {
	urls := append(monitor.ClientURLs(v.Reading.Members), v.Target.Endpoints...)
	slices.Sort(urls)
	return orEmpty(slices.Compact(urls))
}
