// Package profilefile reads a profile for a command, and warns about its flaws. The profile is either one that the user
// has named, or the one in effect on a board, where applied settings override the installed file.
package profilefile
