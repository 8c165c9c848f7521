package cli

import (
	"net/url"
	"slices"
	"strings"

	"muster/cmd/agent/internal/exit"
)

// AfterSnapshotSave returns the arguments that follow etcdctl's "snapshot save"; nil for another command.
func AfterSnapshotSave(args []string) []string {
	if i := slices.Index(args, "snapshot"); i >= 0 && slices.Index(args, "save") == i+1 {
		return args[i+2:]
	}
	return nil
}

// NeedsNoCluster tells whether etcdctl needs no cluster for these arguments.
func NeedsNoCluster(args []string) bool {
	if slices.Contains(args, "--help") || slices.Contains(args, "-h") || len(args) == 0 {
		return true
	}
	return slices.Contains([]string{"help", "version", "completion", "options"}, args[0])
}

// UserNamesEndpoints tells whether the user says himself where the cluster is.
func (a *App) UserNamesEndpoints(args []string) bool {
	value, _ := a.Getenv("ETCDCTL_ENDPOINTS")
	return value != "" || NamesEndpoints(args)
}

func NamesEndpoints(args []string) bool {
	for _, arg := range args {
		if arg == "--" {
			break
		}
		if arg == "--endpoints" || strings.HasPrefix(arg, "--endpoints=") {
			return true
		}
	}
	return false
}

// EndpointHosts returns the names and addresses in etcdctl's --endpoints.
func EndpointHosts(args []string) (hosts []string) {
	for i, arg := range args {
		list, found := strings.CutPrefix(arg, "--endpoints=")
		if arg == "--endpoints" && i+1 < len(args) {
			list, found = args[i+1], true
		}
		if arg == "--" {
			break
		} else if !found {
			continue
		}
		for endpoint := range strings.SplitSeq(list, ",") {
			if !strings.Contains(endpoint, "://") {
				endpoint = "//" + endpoint
			}
			if u, err := url.Parse(endpoint); err == nil {
				hosts = append(hosts, u.Hostname())
			}
		}
	}
	return hosts
}

// TakeFlags takes --profile, --board and --via out of etcdctl's arguments, which has no flags of those names.
func (l *Laptop) TakeFlags(args []string) (rest []string, err error) {
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			return append(rest, args[i:]...), nil
		}
		name, value, joined := strings.Cut(args[i], "=")
		flag := map[string]*OptionalFlag{"--profile": &l.ProfileFlag, "--board": &l.BoardFlag, "--via": &l.ViaFlag}[name]
		if flag == nil {
			rest = append(rest, args[i])
			continue
		}
		if !joined && i+1 < len(args) {
			i++
			value = args[i]
		}
		if flag.Set(value) != nil {
			return nil, exit.Usage(`for example: "agent etcdctl --profile lab.yaml --board 10.0.0.5 get KEY"`,
				"%s needs a value", name)
		}
	}
	return rest, nil
}
