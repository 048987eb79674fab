package commandtest

import (
	"os"

	"github.com/stretchr/testify/require"

	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// With COMMAND_SNAPSHOTS=1 every command of every test of this package runs while a
// snapshot is open that was taken just before it. The snapshot must have the keys
// as they were: that finds commands that change an entry in place without asking
// for one that may be changed (Ctx.Write, Part.Own), and is far too slow for every
// day.
var snapshotEverything = os.Getenv("COMMAND_SNAPSHOTS") != ""

type snapshotKey struct {
	db  int
	key string
}

// snapshotAround takes a snapshot; what it returns compares it.
func (n *Node) snapshotAround() (check func()) {
	want := map[snapshotKey]string{}
	var snap *keyspace.Snapshot
	n.KS.Gate(func() {
		for db := range n.KS.Databases() {
			n.KS.EachSlot(db, keyspace.NoLock, func(_ slots.Slot, p *keyspace.Part) bool {
				p.Each(func(e keyspace.Entry) bool {
					want[snapshotKey{db, string(e.Key())}] = payloadOf(p.Space(), e.Type(), e.Encoding(), e.Value())
					return true
				})
				return true
			})
		}
		var err error
		snap, err = n.KS.Snapshot(keyspace.SnapshotOptions{})
		require.NoError(n.T, err)
	})
	return func() {
		err := snap.Each(func(r *keyspace.Record) error {
			k := snapshotKey{r.DB, string(r.Key)}
			require.Equal(n.T, want[k], payloadOf(r.Space, r.Type, r.Enc, r.Value), "key %q of %q", r.Key, n.Ctx.Args)
			delete(want, k)
			return nil
		})
		require.NoError(n.T, err)
		require.Empty(n.T, want)
		snap.Close()
		<-snap.Done()
	}
}

func payloadOf(sp *object.Space, t object.Type, enc object.Encoding, value []byte) string {
	return string(rdb.AppendPayload(nil, sp, rdb.Value{Type: t, Enc: enc, Bytes: value}, rdb.Options{}))
}
