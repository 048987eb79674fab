package keyspace

import "clusternode/slots"

// HasFieldTTLs reports whether there may be hashes whose fields have times to
// live; they may have lost them since housekeeping looked last.
func (ks *Keyspace) HasFieldTTLs() bool {
	for _, d := range ks.dbs.all() {
		if d.fielded.next(0) < slots.Count {
			return true
		}
	}
	return false
}
