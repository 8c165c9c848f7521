package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"

	"muster/agent/control"
)

// targetGroup is an element of what Prometheus reads by http_sd_configs
// (https://prometheus.io/docs/prometheus/latest/http_sd/).
type targetGroup struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// targets tells Prometheus of all boards, so that one address is enough to follow the fleet.
func (s *Server) targets(w http.ResponseWriter, r *http.Request) {
	status, err := s.latest.status(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(s.groups(status)) // a reader that went away is its own problem
}

// groups are the boards' own figures and, for each voter and learner, those of etcd. A board that is gone stays
// listed: that it does not answer is worth knowing. A board that has left on request is not listed.
func (s *Server) groups(status control.Status) []targetGroup {
	groups := []targetGroup{}
	for _, b := range status.Boards {
		at := s.config.Listen
		host := at.Addr().String()
		switch {
		case b.Left:
			continue
		case s.Token() != "" && b.Address != nil:
			host = *b.Address
		case b.ID != status.Board.ID:
			continue // its page can be read on that board alone
		}
		target := []string{net.JoinHostPort(host, fmt.Sprint(at.Port()))}
		scheme := "http"
		if s.config.Files != nil {
			scheme = "https"
		}
		labels := func(service, path string) map[string]string {
			return map[string]string{"cluster": clusterOf(status), "board": cmp.Or(b.Name, b.ID), "service": service,
				"__scheme__": scheme, "__metrics_path__": path}
		}
		groups = append(groups, targetGroup{target, labels("muster", "/metrics")})
		if b.Role != nil && (*b.Role == "voter" || *b.Role == "learner") {
			groups = append(groups, targetGroup{target, labels("etcd", "/metrics/etcd")})
		}
	}
	return groups
}

func clusterOf(s control.Status) string {
	if s.Fleet == nil {
		return ""
	}
	return s.Fleet.Cluster
}
