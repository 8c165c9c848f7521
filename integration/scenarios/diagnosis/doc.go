// Package diagnosis has the scenarios in which doctor, status, reports and the web page must name a fault, including a
// link that loses packets.
package diagnosis
