package cluster

import (
	"fmt"
	"hash"
	"hash/crc32"
	"os"
	"testing"
	"time"
)

// fingerprint is a checksum of what the machines of one simulation have produced. A refactoring must not change it:
//
//	FINGERPRINTS=1 TIER=3 go test -v ./cluster | grep -o 'fingerprint of .*' | sort
type fingerprint struct{ sum hash.Hash32 }

// newFingerprint returns nil unless FINGERPRINTS is set.
func newFingerprint(t *testing.T, seed uint64) *fingerprint {
	if os.Getenv("FINGERPRINTS") == "" {
		return nil
	}
	f := &fingerprint{crc32.NewIEEE()}
	t.Cleanup(func() { t.Logf("fingerprint of %s, seed %d: %08x", t.Name(), seed, f.sum.Sum32()) })
	return f
}

func (f *fingerprint) add(now time.Duration, m *Machine, r *Ready) {
	if f == nil || r.Empty() {
		return
	}
	fmt.Fprint(f.sum, int64(now), m.ID(), m.Lease().Load(), r.Rebound, r.Rewrite, r.Renamed, r.Resume, r.Emptied)
	fmt.Fprint(f.sum, r.Log, r.Events, r.Peers, r.Meet, r.Lost != nil, r.Pause, r.Await)
	if s := r.Save; s != nil {
		fmt.Fprintf(f.sum, "%s%s%t", s.Text, s.Raft, s.Sync)
	}
	if v := r.View; v != nil {
		f.sum.Write(v.AppendNodes(nil, Entrance{}))
	}
	for _, s := range r.Send {
		fmt.Fprintf(f.sum, "%s%s", s.To, s.Body)
	}
	for _, b := range r.Broadcast {
		f.sum.Write(b.Body)
	}
}
