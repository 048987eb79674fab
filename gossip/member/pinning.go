package member

import (
	"time"

	"clusternode/cluster"
)

// CheckPinnedData returns an error if the loaded keys contradict cluster-pinned-from. lastDB is the highest database
// that has keys.
func (b *Member) CheckPinnedData(lastDB int) (err error) {
	if lastDB > 0 {
		_ = b.node.Do(func(m *cluster.Machine, _ time.Duration) error {
			err = m.CheckPinnedData(lastDB)
			return nil
		}) // fails when the node ends
	}
	return err
}

// AcceptPinning records cluster-pinned-from in nodes.conf, after the data has been loaded.
func (b *Member) AcceptPinning() {
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.AcceptPinning(now)
		return nil
	}) // a node that cannot save nodes.conf starts all the same
}
