package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// listSkipped prints the skipped tests by reason. A test that one run skipped and another ran is not listed.
func listSkipped(results io.Reader, out io.Writer) error {
	ran, reasons := map[string]bool{}, map[string]string{}
	for decoder := json.NewDecoder(results); ; {
		var r result
		if err := decoder.Decode(&r); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		if name := r.Package + " " + r.Test; r.Skipped {
			reasons[name] = cmp.Or(r.Reason, "no reason given")
		} else {
			ran[name] = true
		}
	}
	maps.DeleteFunc(reasons, func(name, _ string) bool { return ran[name] })
	byReason := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		byReason[reasons[name]] = append(byReason[reasons[name]], name)
	}
	fmt.Fprintf(out, "Tests and subtests: %d ran, %d skipped\n", len(ran), len(reasons))
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(out, "\n%d skipped: %s\n", len(byReason[reason]), reason)
		for _, name := range byReason[reason] {
			fmt.Fprintf(out, "    %s\n", name)
		}
	}
	return nil
}
