// Package datafile opens etcd's two stores without a server: the write-ahead log (WAL) and the bbolt database.
//
// The files may be damaged, so [ReadLog] and [WithDatabase] turn panics of the libraries into results. [Unreadable]
// distinguishes a file that could not be read from one with bad content, because only the second is evidence of damage.
// Some damage makes bbolt panic in its own goroutine, so open a suspect database only in a child process.
package datafile
