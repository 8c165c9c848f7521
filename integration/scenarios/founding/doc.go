// Package founding has the scenarios in which blank boards discover each other and create or join a cluster, even if
// their first start is interrupted.
package founding
