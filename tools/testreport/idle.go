package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"
)

// runIdle runs a command in a session that gets only the processor time which other sessions and cgroups leave.
//
// Linux shares the processors among sessions and cgroups first, and applies priorities only within each. Without a
// session of its own, a command of the lowest priority gets as much as a container.
func runIdle(command []string) error {
	// The terminal's signals do not reach another session.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() {
		for received := range signals {
			syscall.Kill(-cmd.Process.Pid, received.(syscall.Signal))
		}
	}()
	lowerSession(cmd.Process.Pid)
	return cmd.Wait()
}

// lowerSession has no result: a kernel that refuses does not group by session, and there the priority is enough.
func lowerSession(pid int) {
	// Linux allows users one change in 100 ms.
	for errors.Is(os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte("19"), 0), syscall.EAGAIN) {
		time.Sleep(100 * time.Millisecond)
	}
}
