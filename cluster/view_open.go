package cluster

import "clusternode/slots"

// OpenSlots returns the slots that are migrating key by key to and from this node.
func (v *View) OpenSlots() (importing, migrating slots.Set) {
	for _, m := range v.importing {
		importing.Add(m.slot)
	}
	for _, m := range v.migrating {
		migrating.Add(m.slot)
	}
	return importing, migrating
}
