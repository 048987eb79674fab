package cluster

import (
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A node drops a seed once that is known as the former address of a member. Each node notes the addresses that go, and
// the leader adds its notes to the document, so that a node learns of them even if it was down or has lost its files.

const (
	// formerMark precedes pilotDocument.former, among the bytes that older releases keep without reading them.
	formerMark = "A"
	maxFormer  = 128
	// noteAddressesEvery limits the work, which grows with the cluster.
	noteAddressesEvery = 500 * time.Millisecond
)

// formerAddresses are hashes of client addresses that members have had, the oldest first. They are never modified.
type formerAddresses []uint64

func hashAddress(host string, port int) uint64 {
	return hash64([]byte(strings.ToLower(host) + " " + strconv.Itoa(port)))
}

func (f formerAddresses) with(more formerAddresses) formerAddresses {
	return lastOf(slices.Concat(f, more.without(f)), maxFormer)
}

func (f formerAddresses) without(others formerAddresses) formerAddresses {
	return slices.DeleteFunc(slices.Clone(f), func(hash uint64) bool { return slices.Contains(others, hash) })
}

func (f formerAddresses) append(b []byte) []byte {
	if len(f) == 0 {
		return b
	}
	b = binary.AppendUvarint(append(b, formerMark...), uint64(len(f)))
	for _, hash := range f {
		b = binary.BigEndian.AppendUint64(b, hash)
	}
	return b
}

func (r *reader) formerAddresses() (f formerAddresses) {
	if len(r.b) == 0 || r.b[0] != formerMark[0] {
		return nil
	}
	r.byte()
	for range r.uvarint(maxFormer) {
		f = append(f, r.u64())
	}
	r.bad = r.bad || len(f) == 0
	return f
}

// addressNotes is what a node has seen of the members' addresses.
type addressNotes struct {
	present map[uint64]bool
	gone    formerAddresses // that the document lacks
	next    time.Duration
}

// note finds the addresses that have gone since its last call. recorded are those that the document has.
func (a *addressNotes) note(now time.Duration, members []*node, recorded formerAddresses) {
	if now < a.next {
		return
	}
	before := a.present
	a.present, a.next = map[uint64]bool{}, now+noteAddressesEvery
	for _, n := range members {
		for _, host := range [...]string{n.rec.announcedHost(), n.rec.Hostname} {
			for _, port := range [...]int{n.rec.Port, n.rec.TLSPort} {
				if host != "" && port != 0 {
					a.present[hashAddress(host, port)] = true
				}
			}
		}
	}
	maps.DeleteFunc(before, func(hash uint64, _ bool) bool { return a.present[hash] })
	a.gone = a.gone.with(slices.Sorted(maps.Keys(before))).without(recorded)
}

// WasMember reports whether a member has had this client address, and has given it up or left. Another may have it now.
func (a *Autopilot) WasMember(host string, port int) bool {
	return slices.Contains(a.former, hashAddress(host, port))
}
