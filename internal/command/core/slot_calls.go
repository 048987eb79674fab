package core

import (
	"sync/atomic"

	"clusternode/slots"
)

// slotCalls estimates the commands of each slot from a sample. Unlike SlotUsage it needs no clock, so it is always on.
type slotCalls [slots.Count]atomic.Int64

const (
	callSampleBits = 3
	// goldenRatio spreads the sample evenly, also over a workload that repeats with a short period.
	goldenRatio = 0x9e3779b97f4a7c15
)

// CountCall counts the command for the slot of its first key, if it is in the sample. serial increases by one with each call.
func (c *Ctx) CountCall(serial int64) {
	if uint64(serial)*goldenRatio>>(64-callSampleBits) == 0 && len(c.Keys) > 0 && c.Env.Cluster != nil {
		c.Env.calls[c.Keys[0].Slot].Add(1 << callSampleBits)
	}
}

// CallsOfSlot returns the estimate that CountCall has made for a slot.
func CallsOfSlot(e *Env, s slots.Slot) int64 { return e.calls[s].Load() }
