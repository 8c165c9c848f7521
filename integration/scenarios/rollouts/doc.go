// Package rollouts has the scenarios in which new settings reach one board after another, and are rolled back if they
// fail.
package rollouts
