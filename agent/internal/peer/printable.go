package peer

import (
	"bytes"
	"encoding/json"

	"muster/internal/quote"
)

// readable strips terminal control characters from the strings of a JSON document. Invalid JSON is returned unchanged.
func readable(document []byte) []byte {
	var content any
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	if d.Decode(&content) != nil {
		return document
	}
	clean, err := json.Marshal(printable(content))
	if err != nil {
		return document
	}
	return clean
}

func printable(content any) any {
	switch c := content.(type) {
	case string:
		return quote.Printable(c)
	case []any:
		for i := range c {
			c[i] = printable(c[i])
		}
	case map[string]any:
		for k := range c {
			c[k] = printable(c[k])
		}
	}
	return content
}
