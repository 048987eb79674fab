package preempt

import (
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/sys/osproc"
)

func TestChangesThePolicyAndKeepsTheTimeSlice(t *testing.T) {
	runtime.LockOSThread() // the thread ends with the test
	osproc.StepForward()
	attributes := func() unix.SchedAttr {
		attr, err := unix.SchedGetAttr(0, 0)
		require.NoError(t, err)
		return *attr
	}
	before := attributes()
	var m meter
	m.sample(0)
	if before.Policy != unix.SCHED_NORMAL || len(m.threads) == 0 {
		t.Skip("the test has another policy, or the kernel has no scheduler statistics")
	}
	time.Sleep(time.Millisecond)
	require.Positive(t, m.sample(time.Millisecond).runs)

	m.setBatching(true)
	require.EqualValues(t, unix.SCHED_BATCH, attributes().Policy)
	m.setBatching(false)
	require.Equal(t, before, attributes())
}
