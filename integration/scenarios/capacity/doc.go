// Package capacity has the scenarios in which the data outgrows etcd's quota or a board's memory. It also checks the
// sizing tables.
package capacity
