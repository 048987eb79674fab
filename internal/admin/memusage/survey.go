package memusage

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// leastDatabaseSample gives a small database enough key names for its prefixes, whatever the others have.
const leastDatabaseSample = 100

// class is the keys of one database and type, either with or without a TTL.
type class struct {
	db       int
	typ      string
	volatile bool
}

// amount is a measured or estimated number of keys, and their size.
type amount struct{ keys, bytes float64 }

func (a amount) plus(b amount) amount { return amount{a.keys + b.keys, a.bytes + b.bytes} }

// sample is a key whose name is known.
type sample struct {
	class
	name      string
	shortened bool
	bytes     int64
	standsFor amount // the key itself, and similar keys that were not sampled
}

// survey is what is known of one node.
type survey struct {
	node       *topology.Node
	maxLargest int

	err        error
	info       string // INFO memory, keyspace, tenants and replication
	indexBytes int64
	analyzed   bool
	estimated  bool // some keys were not measured
	skipped    int  // the number of keys that the node has listed, but redirected to another node
	grew       bool // the measured keys were much larger than used_memory had been

	totals  map[class]amount
	samples []sample
	largest []sample // the largest first
}

func (s *survey) readInfo() error {
	// Before Redis 7, INFO takes one section.
	replies, err := s.node.Conn.All([]string{"INFO", "memory"}, []string{"INFO", "keyspace"}, []string{"INFO", "tenants"}, []string{"INFO", "replication"})
	if err != nil {
		return err
	}
	s.info = strings.Join(client.ElementTexts(resp.Value{Elems: replies}), "\n")
	return nil
}

// keysByDatabase returns the number of keys in each database that has any.
func (s *survey) keysByDatabase() map[int]int64 {
	keys := map[int]int64{0: client.InfoPart(client.InfoField(s.info, "db0"), "keys")}
	for db, n := range client.ParseKeyspace(s.info) {
		keys[db] = int64(n)
	}
	maps.DeleteFunc(keys, func(_ int, n int64) bool { return n <= 0 })
	return keys
}

// measure reads the selected databases, with about budget key names in all.
func (s *survey) measure(selected func(db int) bool, budget int64) error {
	keys := s.keysByDatabase()
	maps.DeleteFunc(keys, func(db int, _ int64) bool { return !selected(db) })
	var nodeKeys int64
	for _, n := range keys {
		nodeKeys += n
	}
	read, err := s.chooseMethod(nodeKeys, budget)
	if err != nil {
		return err
	}
	s.totals = map[class]amount{}
	for _, db := range slices.Sorted(maps.Keys(keys)) {
		share := float64(keys[db]) / float64(nodeKeys)
		quota := max(int64(share*float64(budget)), leastDatabaseSample)
		if err := s.node.InDatabase(db, func() error { return read(db, keys[db], quota) }); err != nil {
			return err
		}
	}
	stats, err := s.node.Conn.Do("MEMORY", "STATS")
	if err != nil && client.ErrorReply(err) == "" { // Without the permission, indexes count as overhead.
		return err
	}
	s.indexBytes = client.IntegerOf(client.Field(stats, "search.indexes"))
	s.analyzed = true
	return nil
}

// method reads the selected database, which has so many keys, and samples about quota of them.
type method func(db int, keys, quota int64) error

// chooseMethod also checks that the user is an administrator.
func (s *survey) chooseMethod(nodeKeys, budget int64) (method, error) {
	_, err := s.node.Conn.Do("CLUSTER", "KEYSAMPLE", lastCursor)
	err = denied(err)
	if err == nil {
		bytesPerSample := max(client.InfoNumber(s.info, "used_memory_dataset")/budget, 1)
		return func(db int, keys, quota int64) error { return s.walk(db, bytesPerSample, max(keys/quota, 1)) }, nil
	}
	reply := client.ErrorReply(err)
	if reply == "" || client.IsTransientReply(reply) || errors.Is(err, ErrNotAdmin) {
		return nil, err
	}
	// LASTSAVE is the most harmless command of @admin.
	_, err = s.node.Conn.Do("LASTSAVE")
	err = denied(err)
	if errors.Is(err, ErrNotAdmin) {
		return nil, err
	}
	if s.node.Replica() {
		if _, err := s.node.Conn.Do("READONLY"); err != nil {
			return nil, err
		}
	}
	return func(db int, keys, quota int64) error {
		if nodeKeys <= scanFactor*budget || keys <= scanFactor*quota {
			return s.scanAll(db, keys)
		}
		return s.sampleRandomly(db, keys, quota)
	}, nil
}

// noteSize keeps a key if it is among the largest.
func (s *survey) noteSize(key sample) {
	if key.bytes <= s.largestAbove() {
		return
	}
	at := len(s.largest)
	for at > 0 && s.largest[at-1].bytes < key.bytes {
		at--
	}
	s.largest = slices.Insert(s.largest, at, key)
	s.largest = s.largest[:min(len(s.largest), s.maxLargest)]
}

// largestAbove is the size that a key must exceed to be among the largest.
func (s *survey) largestAbove() int64 {
	if len(s.largest) < s.maxLargest {
		return 0
	}
	return s.largest[len(s.largest)-1].bytes
}

// keyBytes is the size of all keys that were read.
func (s *survey) keyBytes() (bytes float64) {
	for _, total := range s.totals {
		bytes += total.bytes
	}
	return bytes
}
