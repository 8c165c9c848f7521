package settings

// Compared reports whether boards that differ in a key get a warning. `backup.to` rolls like other keys, but an owner
// may well set it only on the board that has the stick.
func Compared(key string) bool {
	scope, _ := ScopeOf(key)
	return scope != PerBoard && key != "backup.to"
}
