// Package identity has the scenarios in which cards are cloned, boards share an identity, or two clusters meet.
package identity
