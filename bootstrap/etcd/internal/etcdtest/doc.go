// Package etcdtest has the fixtures that the tests of several etcd packages share: prepared write-ahead logs, and a
// logger that rewords etcd's messages.
package etcdtest
