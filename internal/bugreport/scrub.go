// Package bugreport makes the output of `agent report` and `agent logs` safe to share. It keeps the recent log without
// keys and values, and removes secrets from documents. It is also the only reader of what the Go runtime prints for a
// crash, of the agent or of etcd.
//
// The log is kept in memory, because the service cannot read the systemd journal. etcd logs keys, values and user names
// in fields that change between its releases, so only fields that are known to be harmless keep their text.
package bugreport

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
)

// omitted stands for what was removed.
const omitted = "(omitted)"

// quoted matches a string in JSON, Go or protobuf's text format.
const quoted = `"(?:[^"\\]|\\.)*"`

var (
	quotedText = regexp.MustCompile(quoted)
	// Each mask keeps its first group and its second. Regular expressions are slow on a board, so a mask runs only on
	// texts that contain its literal.
	masks = []struct {
		literal string
		*regexp.Regexp
	}{
		{"mst1-", regexp.MustCompile(`(mst1-)[A-Za-z0-9_-]{8,}()`)},
		{"-----", regexp.MustCompile(`(?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|$)()`)},
		{"://", regexp.MustCompile(`(://)[^\s"]*(@)`)},          // a URL's user and password, which may hold a raw / or @
		{"://", regexp.MustCompile(`(://[^\s"?]*\?)[^\s"]+()`)}, // a URL's query, as with the page's token
		{"=", regexp.MustCompile(`(?i)((?:password|passwd|secret|token|access_key)=)[^\s"&]+()`)},
		{`"`, regexp.MustCompile(`\b((?:key|value|range_end|password):) ?` + quoted + `()`)}, // a request of etcd
		// An unfinished operation names an application, as one word for a shell. Texts for people are wrapped.
		{"revoke", regexp.MustCompile(`(\bcert\s+revoke\s+)(?:'[^']*'|\\'|[^\s'\x60])+()`)},
	}
)

// Scrub removes from a text the given secrets, and all that looks like a secret, a credential, a request to etcd
// or an application's name.
func Scrub(text string, secrets ...string) string {
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, omitted)
		}
	}
	for _, mask := range masks {
		if strings.Contains(text, mask.literal) {
			text = mask.ReplaceAllString(text, "${1}"+omitted+"${2}")
		}
	}
	return text
}

// ScrubJSON applies Scrub to every string of a valid JSON document.
func ScrubJSON(document []byte, secrets ...string) []byte {
	var clean []byte
	for {
		start := bytes.IndexByte(document, '"')
		if start < 0 {
			return append(clean, document...)
		}
		clean = append(clean, document[:start]...)
		var text string
		literal := json.NewDecoder(bytes.NewReader(document[start:]))
		if literal.Decode(&text) != nil {
			return append(clean, jsonString(omitted)...)
		}
		end := start + int(literal.InputOffset())
		if scrubbed := Scrub(text, secrets...); scrubbed != text {
			clean = append(clean, jsonString(scrubbed)...)
		} else {
			clean = append(clean, document[start:end]...)
		}
		document = document[end:]
	}
}

func jsonString(text string) json.RawMessage {
	literal, _ := json.Marshal(text) // a string always has an encoding
	return literal
}
