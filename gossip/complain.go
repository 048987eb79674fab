package gossip

import (
	"errors"
	"sync/atomic"
	"time"

	"clusternode/cluster"
)

// Whoever reaches the cluster port may send anything, for ever. All that is refused is counted (Stats, CLUSTER INFO); the log hears
// of each cause once, and again when it still goes on after complainEvery.
const complainEvery = time.Hour

// grounds are the causes for a complaint. A connection that says nothing, as those of health checks do, is none.
var grounds = [...]error{
	errNotBus, errBadHello, errNoSecret, errForged, errFrameTooLong, errMalformed, cluster.ErrWire,
	errNotAdmitted, cluster.ErrOldRelease,
	errSecretUnknown, errSecretRemoved, errPlainPeer, errTLSPeer, errTLSExpired, errTLSUnknown, errTLSRefused, errTLS,
}

// complain tells the log what was refused, and whose it was.
func (m *mesh) complain(whose string, err error) {
	for i, cause := range grounds {
		if !errors.Is(err, cause) {
			continue
		}
		if due(&m.complained[i], complainEvery) {
			m.log.warnf("Cluster bus: refused traffic from %s: %v. CLUSTER INFO counts these refusals; this message is logged at most once an hour.", whose, err)
		}
		return
	}
}

// due reports whether the last time is so long ago, and makes it now if it is.
func due(last *atomic.Int64, every time.Duration) bool {
	now, before := int64(clock()), last.Load()
	return (before == 0 || now-before >= int64(every)) && last.CompareAndSwap(before, now)
}
