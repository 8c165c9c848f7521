package agent

import (
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
)

// ignoredShown is how many variables a warning names.
const ignoredShown = 12

// ignoredWarning tells an owner who configures etcd by its variables what to set instead. names are
// those of all variables that were kept from the daemon. Values never get here: they may be passwords.
func ignoredWarning(names []string) problem.Problem {
	var all []string
	for _, name := range names {
		if !strings.HasPrefix(name, "ETCD_") {
			continue // meant for other programs
		}
		if instead := settingFor(name); instead != "" {
			name += " (use " + instead + ")"
		}
		all = append(all, name)
	}
	if len(all) == 0 {
		return problem.Problem{}
	}
	return problem.Environment.Found("Muster ignores these etcd environment variables: " + plain.List(all, ignoredShown))
}

// settingFor names what takes the place of one of etcd's variables; "": nothing does.
func settingFor(variable string) string {
	switch strings.TrimPrefix(variable, "ETCD_") {
	case "QUOTA_BACKEND_BYTES":
		return "etcd.quota"
	case "MAX_REQUEST_BYTES":
		return "etcd.max_request_size"
	case "MAX_TXN_OPS":
		return "etcd.max_txn_ops"
	case "AUTO_COMPACTION_RETENTION", "AUTO_COMPACTION_MODE":
		return "etcd.history"
	case "HEARTBEAT_INTERVAL":
		return "etcd.heartbeat"
	case "ELECTION_TIMEOUT":
		return "etcd.election"
	case "ENABLE_GRPC_GATEWAY":
		return "etcd.gateway"
	case "LISTEN_CLIENT_URLS", "ADVERTISE_CLIENT_URLS":
		return "etcd.client_port"
	case "LISTEN_PEER_URLS", "INITIAL_ADVERTISE_PEER_URLS":
		return "etcd.peer_port"
	case "CERT_FILE", "KEY_FILE", "TRUSTED_CA_FILE", "CLIENT_CERT_AUTH", "AUTO_TLS", "PEER_CERT_FILE", "PEER_KEY_FILE",
		"PEER_TRUSTED_CA_FILE", "PEER_CLIENT_CERT_AUTH", "PEER_AUTO_TLS":
		return "etcd.tls"
	case "INITIAL_CLUSTER":
		return "discovery.seeds"
	case "INITIAL_CLUSTER_STATE":
		return "founding"
	case "INITIAL_CLUSTER_TOKEN":
		return "cluster"
	case "LISTEN_METRICS_URLS":
		return "page.listen"
	case "NAME":
		return "MUSTER_NAME"
	case "DATA_DIR":
		return "MUSTER_STATE_DIR"
	case "LOG_LEVEL":
		return "MUSTER_LOG_LEVEL"
	}
	return ""
}
