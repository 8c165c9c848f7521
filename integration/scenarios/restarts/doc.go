// Package restarts has the scenarios in which agents start, stop and restart on their hosts, and boards lose power.
package restarts
