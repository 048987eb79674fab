package compare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// compareSide is one of the two clusters or standalone servers of a comparison.
type compareSide struct {
	ctx        context.Context
	v          *topology.View
	standalone bool
	explain    func(error) error // makes the advice in an error name this side's options
	shards     []*compareShard
	owners     [slots.Count]*compareShard
	keys       map[int]int // by database; 0 is always listed
	indexes    indexes.Found
	tenants    topology.TenantRefs
	pinning    slots.Pinning
	db         int // selected

	inexactTTLs bool         // a shard tells only the remaining time
	bytes       atomic.Int64 // read
}

// compareShard is a primary that owns slots.
type compareShard struct {
	*topology.Node
	rank     int // from 1, in the order of the first slots
	pipeline readPipeline
	runID    string
	reads    allowed.Reads
	db       int
	lacksDB  bool // it does not have the database that is being compared
}

func ownsSlots(n *topology.Node) bool { return n.Conn != nil && !n.Replica() && !n.Slots.Empty() }

func openCompareSide(s topology.Access, addr string, who client.Credentials, onlyKeys bool) (*compareSide, error) {
	v, standalone, err := s.LookSide(addr, who)
	if err != nil {
		return nil, err
	}
	if proxy := v.Proxy; proxy != nil && !onlyKeys && (proxy.Tenant != "" || proxy.Tenants) { // It hides the tenants, and a tenant's indexes.
		v.Close()
		return nil, proxy
	}
	side := &compareSide{ctx: s.Ctx, v: v, keys: map[int]int{}, standalone: standalone, explain: func(err error) error { return err }}
	if side.pinning, err = v.Pinning(); err == nil {
		side.tenants, err = v.TenantRefs()
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	for _, n := range v.Filter(ownsSlots) {
		if err := side.addShard(n); err != nil {
			v.Close()
			return nil, err
		}
	}
	ranked := 0
	for _, shard := range side.owners {
		if shard != nil && shard.rank == 0 {
			ranked++
			shard.rank = ranked
		}
	}
	if onlyKeys {
		return side, nil
	}
	if err := side.readIndexes(); err != nil {
		v.Close()
		return nil, err
	}
	return side, nil
}

func (side *compareSide) addShard(n *topology.Node) error {
	if len(n.Migrating)+len(n.Importing) > 0 {
		return fmt.Errorf("%s is migrating slots: compare when the migration has finished", n.Addr)
	}
	info, err := n.Conn.KeyspaceInfo()
	if err != nil {
		return err
	}
	reads, err := allowed.ProbeReads(n.Conn, &n.Slots)
	if err != nil {
		return err
	}
	side.inexactTTLs = side.inexactTTLs || !reads.ExpireTime
	// Servers before 7.2 refuse this. The comparison then counts as an access for eviction.
	if _, err := n.Conn.Do("CLIENT", "NO-TOUCH", "ON"); err != nil && client.ErrorReply(err) == "" {
		return err
	}
	shard := &compareShard{Node: n, runID: client.InfoField(info, "run_id"), reads: reads}
	side.shards = append(side.shards, shard)
	for slot := range n.Slots.All() {
		side.owners[slot] = shard
	}
	side.keys[0] += int(client.InfoPart(client.InfoField(info, "db0"), "keys"))
	for db, keys := range client.ParseKeyspace(info) {
		side.keys[db] += keys
	}
	return nil
}

// overlaps reports whether the sides have a server in common.
func (side *compareSide) overlaps(other *compareSide) bool {
	return slices.ContainsFunc(side.shards, func(a *compareShard) bool {
		return a.runID != "" && slices.ContainsFunc(other.shards, func(b *compareShard) bool { return a.runID == b.runID })
	})
}

// selectDB switches to a database. One that a server does not have counts as empty.
func (side *compareSide) selectDB(db int) error {
	side.db = db
	for _, shard := range side.shards {
		if shard.db == db {
			continue
		}
		if db == noDB {
			shard.db, shard.lacksDB = db, true
			continue
		}
		_, err := shard.Conn.Do("SELECT", strconv.Itoa(db))
		reply := client.ErrorReply(err)
		shard.db, shard.lacksDB = db, strings.Contains(reply, "out of range") || strings.Contains(reply, "not allowed in cluster mode")
		if err != nil && (!shard.lacksDB || db >= slots.FirstTenantDB) {
			return side.explain(err)
		}
	}
	return nil
}

const scanBatch = "1000"

// scan passes all keys of the selected database to visit, some at a time.
func (side *compareSide) scan(part Part, visit func(keys []string) error) error {
	for _, shard := range side.shards {
		if !part.has(shard.rank) || side.pinning.Pins(side.db) && side.owners[slots.OfDatabase(side.db)] != shard {
			continue
		}
		for cursor, more := "0", !shard.lacksDB; more; more = cursor != "0" {
			if side.ctx.Err() != nil {
				return errors.New("interrupted")
			}
			v, err := shard.Conn.Do("SCAN", cursor, "COUNT", scanBatch)
			if err != nil {
				return side.explain(err)
			}
			if len(v.Elems) != 2 {
				return fmt.Errorf("%s: unexpected reply to SCAN", shard.Addr)
			}
			cursor = v.Elems[0].Str
			keys := make([]string, 0, len(v.Elems[1].Elems))
			for _, key := range v.Elems[1].Elems {
				if side.owner(key.Str) == shard { // Clients cannot reach any other key.
					keys = append(keys, key.Str)
				}
			}
			if err := visit(keys); err != nil {
				return err
			}
		}
	}
	return nil
}

func (side *compareSide) owner(key string) *compareShard {
	return side.owners[side.pinning.Of(side.db, []byte(key))]
}

// summarize reads each key from its owner, on all shards at the same time.
func (side *compareSide) summarize(keys []string, start func(*keyReader), into func(i int) *keySummary) error {
	owned := make([][]int, len(side.shards)+1) // by rank
	shards := map[*topology.Node]*compareShard{}
	var nodes []*topology.Node
	for i, key := range keys {
		shard := side.owner(key)
		if shard.lacksDB {
			continue
		}
		if owned[shard.rank] == nil {
			shards[shard.Node], nodes = shard, append(nodes, shard.Node)
		}
		owned[shard.rank] = append(owned[shard.rank], i)
	}
	err := side.v.Each(nodes, func(n *topology.Node) error {
		shard := shards[n]
		p := &shard.pipeline
		readers := make([]keyReader, min(len(owned[shard.rank]), pipelineWeight))
		for batch := range slices.Chunk(owned[shard.rank], pipelineWeight) {
			err := n.Conn.Retry(func() error {
				p.conn, p.pending, p.bytes, p.extendedAt = n.Conn, p.pending[:0], 0, 0
				for at, i := range batch {
					readers[at] = keyReader{p: p, key: keys[i], sum: into(i), reads: shard.reads}
					*readers[at].sum = keySummary{}
					start(&readers[at])
				}
				return p.run(side.ctx)
			})
			side.bytes.Add(p.bytes)
			if err != nil {
				return err
			}
		}
		return nil
	})
	return side.explain(err)
}

// requireSameOwners fails if slots have moved since the side was opened, because the scan may then have missed keys.
func (side *compareSide) requireSameOwners() error {
	if side.standalone {
		return nil
	}
	if err := side.selectDB(0); err != nil { // Only its owner answers DBSIZE in a pinned database.
		return err
	}
	for _, shard := range side.shards {
		before := shard.Slots
		if err := shard.Refresh(); err != nil {
			return side.explain(err)
		}
		if shard.Slots != before || len(shard.Migrating)+len(shard.Importing) > 0 {
			return slotsMoved(shard.Addr)
		}
	}
	return nil
}

func slotsMoved(addr string) error {
	return fmt.Errorf("a failover or a migration changed the slots of %s: compare again", addr)
}
