// Package adoption has the scenarios in which the agent takes over a cluster of stock etcd servers, or hands a member
// back to one.
package adoption
