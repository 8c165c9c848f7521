package etcd

import (
	"encoding/json"
	"fmt"
	"os"

	"sigs.k8s.io/yaml"
)

// ServerFile reads the configuration file of a stock etcd and returns its top-level settings by flag name. Paths are
// returned unresolved. Nothing is validated, because older servers accept values that the built-in one rejects, such as
// "logger: capnslog".
func ServerFile(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read the configuration of etcd: %w", err)
	}
	var values map[string]json.RawMessage
	if err := yaml.Unmarshal(text, &values); err != nil {
		return nil, fmt.Errorf("invalid configuration of etcd in %s: %w", path, err)
	}
	set := map[string]string{}
	for name, value := range values {
		var s string
		if json.Unmarshal(value, &s) != nil {
			s = string(value) // a number, true or false
		}
		set[name] = s
	}
	return set, nil
}
