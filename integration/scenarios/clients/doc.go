// Package clients has the scenarios in which programs use the local endpoint or the proxy while members fail.
package clients
