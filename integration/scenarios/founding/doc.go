// Package founding has the scenarios in which blank boards find each other and found a cluster, or join one, also when
// the first start is interrupted.
package founding
