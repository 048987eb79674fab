package script

import (
	"runtime"
	"time"
)

const (
	// pollInterval is the number of instructions between calls of Host.Poll.
	pollInterval = 1024
	// A single instruction can compare or hash a whole string. A call that has
	// allocated largeAllocation bytes at once, or has had a slow interval, therefore
	// polls more often.
	slowInterval      = 100 * time.Millisecond
	largeAllocation   = 1 << 20
	shortPollInterval = 64

	// maxCallDepth and maxStackValues bound the stack of one thread.
	maxCallDepth   = 20_000
	maxStackValues = 1 << 19
	// maxNestedThreads bounds the nesting of pcall and coroutine.resume.
	maxNestedThreads = 200
	// maxGoFrames bounds recursion through metamethods, iterators and callbacks,
	// which uses the Go stack. Go cannot recover from exhausting that.
	maxGoFrames = 10_000

	// maxReplyDepth is the nesting at which Redis 7.2 truncates a reply.
	maxReplyDepth = 7995
)

// epoch is the origin of vm.intervalStart.
var epoch = time.Now()

// step counts work that costs about as much as one instruction.
func (v *vm) step() { v.current.Done() }

// endInterval runs when the instruction countdown reaches zero.
func (v *vm) endInterval() {
	if slotSize*len(registers(v.current.LState).array) >= largeAllocation/4 {
		v.interval = shortPollInterval // one instruction can copy the stack with "..."
	}
	now := time.Since(epoch)
	if v.intervalStart != 0 && now-v.intervalStart > slowInterval {
		v.interval = shortPollInterval
	}
	v.countdown, v.intervalStart = v.interval, now
	v.memory.pending = 0
	v.poll()
	if v.polls++; v.polls%8 == 0 {
		if f := currentFrame(v.current.LState); f != nil && f.Idx > maxNestedThreads {
			v.checkNesting()
		}
	}
}

// poll lets the host end the script, and checks the memory limit.
func (v *vm) poll() {
	v.pollHost()
	v.sampleMemory()
}

func (v *vm) pollHost() {
	v.inHost = true
	err := v.host.Poll()
	v.inHost = false
	v.stopOn(err)
}

// stopOn ends the script unless abort is nil.
func (v *vm) stopOn(abort error) {
	if abort != nil {
		v.abort = abort
		v.raiseReply(abort.Error())
	}
}

func (v *vm) checkNesting() {
	var beyond [1]uintptr
	if v.current.depth >= maxNestedThreads || runtime.Callers(maxGoFrames, beyond[:]) > 0 {
		L := v.current.LState
		raise(L, currentFrame(L).where()+"C stack overflow")
	}
}
