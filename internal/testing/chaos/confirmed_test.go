//go:build oracle || qemu

package chaos

import "fmt"

// awaitConfirmed waits until the replicas of every shard have confirmed some new operations on registers.
func (l *Load) awaitConfirmed() {
	since := l.registers[0].now()
	for _, r := range l.registers {
		l.c.until("confirmed operations in "+r.shard.String(), func() string {
			if n := r.confirmedSince(since); n < 30 {
				return fmt.Sprint("there are only ", n)
			}
			return ""
		})
	}
}

func (r *registers) confirmedSince(since int64) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, h := range r.histories {
		for _, op := range h.operations {
			if op.Call > since && op.Output.(result).known {
				count++
			}
		}
	}
	return count
}
