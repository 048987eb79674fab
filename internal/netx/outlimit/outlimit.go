package outlimit

import "math"

// Limit names a directive that bounds output. The zero value is none.
type Limit = uint32

// The limits.
const (
	OutputBuffer Limit = iota + 1 // the hard limit of client-output-buffer-limit
	ClientMemory                  // maxmemory-clients, or a tenant's share of the node's memory
	Connections                   // a tenant's share of maxclients, which ends all output
)

// SocketBytes is how much a socket may take at once, which maxmemory-clients does not count.
const SocketBytes = 4 << 20

// Room is how many bytes of new output a client may get, and the limit that says so.
type Room struct {
	Bytes int
	Limit Limit
}

// RoomFor returns the room under a hard limit and maxmemory-clients, each 0 if it is not set. The
// latter applies only to a client that may be evicted.
func RoomFor(hard, clients int64, evictable bool) Room {
	switch {
	case evictable && clients > 0 && (hard == 0 || clients < hard-SocketBytes):
		return Room{int(min(clients, math.MaxInt-SocketBytes)) + SocketBytes, ClientMemory}
	case hard > 0:
		return Room{int(min(hard, math.MaxInt)), OutputBuffer}
	}
	return Room{Bytes: math.MaxInt}
}

// Excess counts, per client, the bytes of messages that pile up before the client's owner sees them.
// Counting is slow, so callers begin only when megabytes are waiting. The zero value is empty.
type Excess[C comparable] map[C]int

// Add counts a message of n bytes, and returns the client's total.
func (e *Excess[C]) Add(client C, n int) int {
	if *e == nil {
		*e = make(Excess[C])
	}
	(*e)[client] += n
	return (*e)[client]
}
