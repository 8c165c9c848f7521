// Package dumptest makes dumps for tests.
package dumptest

import (
	"bytes"
	"compress/gzip"
)

// SQL is pg_dumpall's output around a body.
func SQL(body string) string {
	return "--\n-- PostgreSQL database cluster dump\n--\n\n-- Dumped from database version 17.6\n" + body +
		"\n--\n-- PostgreSQL database cluster dump complete\n--\n\n"
}

// Packed compresses a text. It stores the bytes as they are, so that a test knows the size.
func Packed(text string) []byte {
	var file bytes.Buffer
	w, _ := gzip.NewWriterLevel(&file, gzip.NoCompression) // none of this can fail in memory
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return file.Bytes()
}
