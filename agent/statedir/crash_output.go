package statedir

import "muster/internal/wholefile"

const crashOutputFile = "crash.log"

// KeepCrashOutput replaces the output of the agent's last crash.
func (d *Dir) KeepCrashOutput(output string) error {
	return d.WriteFile(d.Path(crashOutputFile), []byte(output), wholefile.Private().Mode)
}
