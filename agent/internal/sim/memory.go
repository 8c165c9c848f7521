package sim

import (
	"fmt"
	"time"
)

// exhaustMemory lets the kernel kill a board's etcd, and holds its agent against rule 7: it still says so when etcd is
// back.
func (w *World) exhaustMemory(b *board) {
	a := b.agent
	w.fabric.die(a.server, faultMemory, "memory ran out")
	w.fabric.settle()
	w.after(30*time.Second, func() {
		if b.agent == a && a.outOfMemory > 0 && a.healthy() && !a.state.Warns("memory") {
			w.broke(fmt.Sprintf("rule 7: %s does not say that memory ran out", b.name()))
		}
	})
}
