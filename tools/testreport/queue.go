package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"
)

// spareShare is the share of the processors' time that must be unused for the queue to start more than its least.
const spareShare = 0.15

// queue runs scenarios beside each other. Most of them wait most of the time, and a few take a whole core, so a fixed
// number would either waste the machine or overload it. Overload is not free either: boards that wait still take
// processor time, and they wait longer.
type queue struct {
	// Another scenario starts while those that run weigh less than least, or less than most if there is time to spare.
	least, most int
	// spare is asked every second whether the machine has had time to spare.
	spare func() bool
	// blocked says how many scenarios are waiting for a download or a build that another one makes. They leave the
	// machine idle, and then all begin at the same moment, so the queue does not grow while there are many of them.
	blocked func() int
	start   func(scenario) outcome
}

// run runs each scenario once, and never repeats one that failed: a busy machine has exposed real faults. After the end
// of ctx it only waits for those that are running.
func (q queue) run(ctx context.Context, waiting []scenario, ended func(outcome)) {
	done, tick := make(chan outcome), time.Tick(time.Second)
	for running, limit := 0, q.least; ; {
		for running < limit && len(waiting) > 0 && ctx.Err() == nil {
			next := waiting[0]
			waiting, running = waiting[1:], running+next.weight()
			go func() { done <- q.start(next) }()
		}
		if limit = q.least; running == 0 {
			return
		}
		select {
		case o := <-done:
			running -= o.weight()
			ended(o)
		case <-tick:
			if q.spare() && q.blocked() < q.least {
				limit = min(running+1, q.most)
			}
		}
	}
}

// lockWaiters counts the requests that are waiting for a file lock, as those of testbuild.Once do (proc_locks(5)).
func lockWaiters() int {
	text, _ := os.ReadFile("/proc/locks")
	return strings.Count(string(text), "-> FLOCK")
}

// watchProcessors returns a function that reports whether the processors were idle for spareShare of their time since
// its last call. It reads the first line of /proc/stat (proc_stat(5)). Without that file no time counts as idle.
func watchProcessors() func() bool {
	var idleBefore, allBefore float64
	return func() bool {
		text, _ := os.ReadFile("/proc/stat")
		var user, nice, system, idle, wait float64
		_, _ = fmt.Sscanf(string(text), "cpu %f %f %f %f %f", &user, &nice, &system, &idle, &wait)
		all := user + nice + system + idle + wait
		spare := idle-idleBefore > spareShare*(all-allBefore)
		idleBefore, allBefore = idle, all
		return spare
	}
}
