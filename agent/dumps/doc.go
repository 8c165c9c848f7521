// Package dumps handles the files that pg_dumpall's output is stored in: it verifies them, finds the newest one in a
// folder, and keeps copies on the backup storage. It needs no PostgreSQL programs, so it also works on a laptop. Package
// postgresql writes and loads the SQL.
//
// A dump is ordinary SQL, compressed with gzip. Its first lines are comments that say where it comes from ([Header]), so
// that it needs no second file and can be renamed.
package dumps
