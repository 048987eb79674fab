package replica

import (
	"errors"
	"time"
)

// maxRetryFactor limits the delay between synchronizations to this multiple of Link.RetryEvery.
const maxRetryFactor = 60

// unsupportedData marks a full resynchronization that failed because the primary has data that this
// node cannot load. The next one will fail too, and each costs the primary a snapshot.
type unsupportedData struct{ error }

// backOff doubles the delay before the next attempt if the synchronization failed on unsupported
// data or for lack of room for it or to retain keys, or during a shutdown, and resets it after any other result.
func (f *follower) backOff(syncErr error) {
	unsupported := errors.As(syncErr, new(unsupportedData))
	lacksRoom := errors.Is(syncErr, errNotRetained) || errors.As(syncErr, new(noRoom))
	if !unsupported && !lacksRoom && !errors.Is(syncErr, errShuttingDown) {
		f.retryFactor = 1
		return
	}
	f.retryFactor = min(2*f.retryFactor, maxRetryFactor)
	if unsupported {
		f.link.log.Warning("The master has data that this server does not support. Retrying the synchronization in %v", f.retryDelay())
	}
}

// quickRetries is how many attempts follow each other faster in a synchronous shard. Its writes wait for this replica,
// and a new primary refuses it until the voters have confirmed the election.
const quickRetries = 7

func (f *follower) retryDelay() time.Duration {
	if f.retryFactor == 1 && f.failures <= quickRetries && f.link.node.Synchronous() {
		return f.link.RetryEvery >> (quickRetries + 1 - f.failures)
	}
	return time.Duration(f.retryFactor) * f.link.RetryEvery
}
