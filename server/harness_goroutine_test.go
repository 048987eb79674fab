package server

import (
	"fmt"
	"regexp"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// awaitStack waits until a goroutine's stack contains the text owner and matches the regular expression.
// A test that checks that work is postponed uses it to know that the work has reached the place where it must wait.
// The owner, such as a method with the address of its receiver, excludes the goroutines of parallel tests.
func awaitStack(t *testing.T, owner, pattern string) {
	t.Helper()
	want := regexp.MustCompile(pattern)
	poll.NoError(t, func() error {
		var all, own strings.Builder
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&all, 2))
		for stack := range strings.SplitSeq(all.String(), "\n\n") {
			if strings.Contains(stack, owner) {
				own.WriteString(stack + "\n\n")
			}
		}
		if !want.MatchString(own.String()) {
			return fmt.Errorf("no stack with %s matches %s:\n%s", owner, pattern, &own)
		}
		return nil
	})
}

// awaitCleanupAt is awaitStack for the goroutine that deletes the keys of lost slots.
func (n *testNode) awaitCleanupAt(t *testing.T, pattern string) {
	t.Helper()
	awaitStack(t, fmt.Sprintf("dropPending(%p", n.s.bus), pattern)
}
