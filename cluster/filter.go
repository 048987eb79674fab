package cluster

// PacketFilter is the set of incoming message types that a node discards for
// DEBUG DROP-CLUSTER-PACKET-FILTER. The zero value discards nothing.
type PacketFilter uint16

// Bit n stands for Redis' packet type n.
const (
	dropPing PacketFilter = 1 << iota
	dropPong
	dropMeet
	dropFail
	dropPublish
	dropAuthRequest
	dropAuthAck
	dropUpdate
	dropManualFailover
	_ // module messages
	dropShardPublish

	dropAll = ^PacketFilter(0)
)

// filterOfKind maps messages to their counterparts in Redis. Only dropAll
// discards the others.
var filterOfKind = [kinds]PacketFilter{
	kindPing: dropPing, kindPong: dropPong, kindMeet: dropMeet, kindMeetAck: dropPong, kindFail: dropFail,
	kindAsk: dropAuthRequest, kindVote: dropAuthAck, kindDelta: dropUpdate, kindManualFailover: dropManualFailover,
}

// NewPacketFilter returns the filter for a Redis packet type. -2 matches all
// messages, as in Valkey. -1 and unknown types match none.
func NewPacketFilter(packetType int64) PacketFilter {
	switch {
	case packetType == -2:
		return dropAll
	case packetType < 0:
		return 0
	}
	return 1 << packetType
}

// DropsPublish reports whether PUBLISH messages, or SPUBLISH messages if sharded,
// are discarded. They do not pass through the Machine.
func (f PacketFilter) DropsPublish(sharded bool) bool {
	if sharded {
		return f&dropShardPublish != 0
	}
	return f&dropPublish != 0
}

// SetPacketFilter replaces the filter for Step and Merge.
func (m *Machine) SetPacketFilter(f PacketFilter) { m.filter = f }

// filtered reports whether a message of a known kind must be discarded.
func (m *Machine) filtered(k kind) bool {
	if m.filter != dropAll && m.filter&filterOfKind[k] == 0 {
		return false
	}
	m.logf(LogDebug, "Dropping packet of type %s that matches debug drop filter", kindNames[k])
	return true
}

// filterRecord reduces the record of a new node to its address while PINGs are
// dropped and the node has not answered one. Redis learns only addresses from
// third nodes, and tests drop PINGs to keep two nodes from learning each other's
// slots. The reduced record has no version, so the full one is fetched again.
func (m *Machine) filterRecord(n *node, rec *Record, raw []byte) (*Record, []byte) {
	if m.filter != dropPing || n.answered != 0 || n.rec.Version != (Version{}) || n.owned > 0 || rec.Claims.Empty() {
		return rec, raw
	}
	return &Record{ID: rec.ID, Host: rec.Host, HostAlias: rec.HostAlias, Port: rec.Port, TLSPort: rec.TLSPort, BusPort: rec.BusPort, Shard: rec.Shard}, nil
}
