package systemd

// Deprecated: Use [Text] with [ProfileUnit].
func ProfileText(bin string) (string, error) { return Text(ProfileUnit, bin) }
