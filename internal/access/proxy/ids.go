package proxy

import (
	"hash/crc32"
	"slices"
	"strconv"
	"sync"
	"time"

	"clusternode/cluster"
)

// The ID of a proxy client is a sequence number, followed by the tag of its node. It has at most 53 bits, so that
// JavaScript can hold it. The sequence never falls behind the clock, so a restarted node continues above its old IDs.
const (
	tagCount = 1 << 14

	firstSequence = 1 << 32 // keeps the IDs above those of ordinary clients, which count from 1
	sequenceCount = 1<<53/tagCount - firstSequence
	sequenceTick  = 4 * time.Millisecond // the numbers last for 69 years
)

var sequenceEpoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// IDSource makes the IDs of one node's proxy clients. Its zero value is ready for use by any goroutine.
type IDSource struct {
	mu       sync.Mutex
	view     *cluster.View // from which tag was computed
	tag      int64
	sequence int64
}

// Next returns a new ID. v is the node's current view.
func (g *IDSource) Next(v *cluster.View) int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	if v != g.view {
		g.view = v
		for tag, node := range assignTags(v.MemberIDs()) {
			if node == v.MyID() {
				g.tag = tag
			}
		}
	}
	return g.nextAt(time.Now())
}

func (g *IDSource) nextAt(now time.Time) int64 {
	g.sequence = max(g.sequence+1, int64(now.Sub(sequenceEpoch)/sequenceTick))
	return (firstSequence+g.sequence%sequenceCount)*tagCount + g.tag
}

// IsClientID reports whether an ID is in the range of proxy clients.
func IsClientID(id int64) bool { return id >= firstSequence*tagCount && id < 1<<53 }

// NodeOfClient returns the ID of the member whose proxy gives out a client ID, or "" if there is none.
func NodeOfClient(v *cluster.View, id int64) string {
	if !IsClientID(id) {
		return ""
	}
	return assignTags(v.MemberIDs())[id%tagCount]
}

// assignTags returns the nodes by their tags, and sorts its argument. A tag is a hash of the node ID. If two collide,
// the greater node ID takes the next free tag, so all nodes that know the same members agree.
func assignTags(nodes []string) map[int64]string {
	slices.Sort(nodes)
	byTag := make(map[int64]string, len(nodes))
	for _, node := range nodes[:min(len(nodes), tagCount)] {
		tag := int64(crc32.ChecksumIEEE([]byte(node)) % tagCount)
		for byTag[tag] != "" {
			tag = (tag + 1) % tagCount
		}
		byTag[tag] = node
	}
	return byTag
}

// Identity is how a proxy client appears to itself on every node.
type Identity struct {
	ID          int64
	Addr, LAddr string
}

// declaration returns the control command that gives a backend the identity. It has no reply.
func (c *Identity) declaration() []byte {
	return encode([]byte("@proxy"), []byte("client"), strconv.AppendInt(nil, c.ID, 10), []byte(c.Addr), []byte(c.LAddr))
}
