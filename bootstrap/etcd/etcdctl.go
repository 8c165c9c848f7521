package etcd

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"go.etcd.io/etcd/etcdctl/v3/ctlv3"
)

// Ctl runs the real etcdctl with args, which exclude the program name. It returns only on success: a failing command
// exits the process with etcdctl's exit code.
//
// Linking etcdctl sets the global cobra.EnablePrefixMatching, so other cobra commands in the binary accept abbreviated
// verbs unless main resets it. etcdctl's root command is unexported and reads os.Args, which Ctl therefore replaces.
func Ctl(args []string) {
	if name := "ETCDCTL_MAX_REQUEST_BYTES"; !hasFlag(args, "max-request-bytes") && os.Getenv(name) == "" {
		_ = os.Setenv(name, strconv.Itoa(maxSendBytes)) // the name is a valid one
	}
	os.Args = append([]string{"etcdctl"}, args...)
	ctlv3.MustStart()
}

// CtlEnv returns the variables, as KEY=value, to set before [Ctl] so that the user need not name endpoints and
// certificates. endpoints is comma-separated. A variable is omitted if its value is empty, if environ already sets it,
// or if args has the matching flag (etcdctl fails with "conflicting environment variable" when it finds both).
func CtlEnv(endpoints, ca, cert, key string, args []string, environ ...string) []string {
	var env []string
	for _, preset := range []struct{ flag, name, value string }{
		{"endpoints", "ETCDCTL_ENDPOINTS", endpoints},
		{"cacert", "ETCDCTL_CACERT", ca},
		{"cert", "ETCDCTL_CERT", cert},
		{"key", "ETCDCTL_KEY", key},
	} {
		if preset.value != "" && !hasFlag(args, preset.flag) && !hasVariable(environ, preset.name) {
			env = append(env, preset.name+"="+preset.value)
		}
	}
	return env
}

// hasFlag finds "--name value" and "--name=value"; what follows "--" is not a flag.
func hasFlag(args []string, name string) bool {
	for _, a := range args {
		if a == "--" {
			return false
		}
		if a == "--"+name || strings.HasPrefix(a, "--"+name+"=") {
			return true
		}
	}
	return false
}

// hasVariable treats an empty value as unset, as etcdctl does.
func hasVariable(environ []string, name string) bool {
	return slices.ContainsFunc(environ, func(v string) bool { return strings.HasPrefix(v, name+"=") && v != name+"=" })
}
