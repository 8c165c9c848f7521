// Package decision says what a board does for the fleet's PostgreSQL, and how healthy that database is. It is pure.
//
// [Decide] turns the facts that the PostgreSQL service has gathered into a plan. [Judge] turns the boards' reports into
// the verdict that every agent shows. agent/postgresql/DESIGN.md gives the reasons for their rules.
package decision
