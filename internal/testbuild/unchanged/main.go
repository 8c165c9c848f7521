// Unchanged detects that the sources were edited during a test run. It fails unless a checkout still has the given
// fingerprint:
//
//	unchanged CHECKOUT FINGERPRINT
//
// It is a separate program because Go's test cache watches every directory that a test lists. A scenario that checked
// this itself would run again after an edit of any document or unit test among the sources.
package main

import (
	"log"
	"os"

	"muster/internal/testbuild"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: unchanged CHECKOUT FINGERPRINT")
	}
	if err := testbuild.Unchanged(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}
