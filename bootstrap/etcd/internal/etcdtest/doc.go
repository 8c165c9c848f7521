// Package etcdtest has the fixtures that the tests of several etcd packages share: prepared write-ahead logs, a logger
// that rewords etcd's messages, and a check for leaked goroutines and processes.
package etcdtest
