package cli

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"clusternode/arena"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

// dumpVersions are the versions of payloads, see rdb.PayloadVersion, that nodes may take or not: those of Redis 7.0, 7.2, 7.4, 8.6, 8.8, and Valkey 9.
var dumpVersions = []int{10, 11, 12, 13, 14, 80}

// formsOf asks a node which versions of payloads it takes. It judges the version before the value, so a value that is none changes nothing.
func formsOf(n *topology.Node) (versions []int, err error) {
	var commands [][]string
	for _, v := range dumpVersions {
		commands = append(commands, []string{"RESTORE", keyIn(&n.Slots), "0", string(rdb.NoValue(v)), "REPLACE"})
	}
	replies, err := n.Conn.Exchange(client.Timeout, commands)
	if err != nil {
		return nil, err
	}
	for i, v := range replies {
		switch {
		case strings.HasPrefix(v.Str, "ERR Bad data format"):
			versions = append(versions, dumpVersions[i])
		case !isVersionRefused(v):
			return nil, n.Conn.Refused(v.Str)
		}
	}
	return versions, nil
}

func isVersionRefused(v resp.Value) bool {
	return strings.HasPrefix(v.Str, "ERR DUMP payload version or checksum are wrong")
}

// keyIn is a key whose slot is one of a set, which is not empty.
func keyIn(set *slots.Set) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint(client.ProbeKey, i); set.Has(slots.Of([]byte(key))) {
			return key
		}
	}
}

// former writes payloads anew for nodes that do not know their form.
type former struct {
	pool  *arena.Pool
	space *object.Space
}

func newFormer() *former {
	pool := arena.NewPool(arena.PoolOptions{})
	return &former{pool, object.NewSpace(arena.New(pool), maphash.MakeSeed())}
}

func (f *former) close() { f.pool.Close() }

// fit returns a payload in a form of one of the versions, nil if the value has no such form.
func (f *former) fit(payload []byte, versions []int) []byte {
	if slices.Contains(versions, rdb.PayloadVersion(payload)) {
		return payload
	}
	return f.rewrite(payload, versions, rdb.Options{}, rdb.Options{Old: true}, rdb.Options{Valkey: true})
}

// reduce is for a payload that does not fit. If it is a stream, reduce returns it without the
// state that only Redis 8.8 has, see rdb.Options.PlainStreams. Otherwise it returns nil.
func (f *former) reduce(payload []byte, versions []int) []byte {
	return f.rewrite(payload, versions, rdb.Options{PlainStreams: true}, rdb.Options{PlainStreams: true, Old: true})
}

// rewrite encodes a payload with the first of some options that gives one of the versions.
func (f *former) rewrite(payload []byte, versions []int, options ...rdb.Options) []byte {
	r, err := rdb.OpenPayload(payload, true)
	if err != nil {
		return nil
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return nil
	}
	defer v.Free(f.space)
	for _, o := range options {
		o.Compress = true
		fitting := rdb.AppendPayload(nil, f.space, v, o)
		if slices.Contains(versions, rdb.PayloadVersion(fitting)) {
			return fitting
		}
	}
	return nil
}
