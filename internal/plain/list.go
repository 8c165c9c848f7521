package plain

import (
	"strconv"
	"strings"
)

// List joins names with commas. If there are more than limit, it counts the rest: "a, b, c and 2 more".
func List(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:limit], ", ") + " and " + strconv.Itoa(len(names)-limit) + " more"
}
