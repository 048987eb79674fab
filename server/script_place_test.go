package server

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScriptUnitStaysOnItsLoopAfterOnePreemption(t *testing.T) {
	const ms = longCommand
	var preempted, steady, stalled scriptUnit
	assert.False(t, preempted.runsLong(10*ms))
	assert.False(t, preempted.runsLong(10*ms+ms/10))
	assert.True(t, preempted.runsLong(11*ms))

	assert.False(t, steady.runsLong(ms))
	assert.False(t, steady.runsLong(ms+ms/10))
	assert.True(t, steady.runsLong(ms+ms/2))

	assert.True(t, stalled.runsLong(100*ms))
}
