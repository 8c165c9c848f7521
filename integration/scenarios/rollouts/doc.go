// Package rollouts has the scenarios in which new settings reach one board after the other, and are taken back if they
// fail.
package rollouts
