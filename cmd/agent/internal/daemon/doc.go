// Package daemon turns this process into the agent's daemon, for "agent run" and "agent join --foreground". It removes
// environment variables that would affect libraries, gives up root if the state directory belongs to the service, and
// restarts the process when the agent asks for that. The daemon itself is package agent.
package daemon
