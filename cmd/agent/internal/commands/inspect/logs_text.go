package inspect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"muster/internal/quote"
)

func (g *Group) printLog(to io.Writer, lines []json.RawMessage, format string) error {
	var text strings.Builder
	for _, line := range lines {
		if format == "json" {
			text.WriteString(logJSON(line) + "\n")
		} else {
			text.WriteString(logText(line, g.Now().Location()))
		}
	}
	_, err := io.WriteString(to, text.String())
	return err
}

func (g *Group) printLogArray(lines []json.RawMessage) error {
	var objects []string
	for _, line := range lines {
		objects = append(objects, "\n  "+logJSON(line))
	}
	_, err := io.WriteString(g.Stdout, "["+strings.Join(objects, ",")+"\n]\n")
	return err
}

// logJSON also escapes the control characters that JSON allows, such as those of C1.
func logJSON(line json.RawMessage) string {
	var compact bytes.Buffer
	_ = json.Compact(&compact, line) // it has been decoded before
	var text strings.Builder
	for _, r := range compact.String() {
		if strconv.IsGraphic(r) {
			text.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&text, `\u%04x`, unit)
		}
	}
	return text.String()
}

// logText lays a line out as "TIME LEVEL message key=value". A stack or the output of a crash is indented below it.
func logText(line json.RawMessage, zone *time.Location) string {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(line, &fields) // anything but an object shows as an empty line
	take := func(name string) (text string) {
		if json.Unmarshal(fields[name], &text) == nil {
			delete(fields, name)
		}
		return text
	}
	if string(fields["from"]) == `"logs"` {
		return "-- " + quote.Text(take("message")) + "\n"
	}
	at := take("time")
	if t, err := time.Parse(time.RFC3339, at); err == nil {
		at = t.In(zone).Format(time.DateTime + ".000")
	}
	text := fmt.Sprintf("%s %-5s %s", at, strings.ToUpper(take("level")), take("message"))
	below := take("stack") + take("output")
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value := string(fields[name])
		if json.Unmarshal(fields[name], &value) == nil && (value == "" || strings.Contains(value, " ")) {
			value = strconv.Quote(value)
		}
		text += " " + name + "=" + value
	}
	text = quote.Text(text) + "\n"
	for frame := range strings.Lines(below) {
		text += strings.TrimRight("    "+quote.Text(strings.ReplaceAll(strings.TrimSuffix(frame, "\n"), "\t", "    ")), " ") + "\n"
	}
	return text
}
