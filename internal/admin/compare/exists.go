package compare

import (
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// mayLack returns some of the keys, including all that the side lacks. It counts many keys with one EXISTS, which costs
// a server much less than a command for each.
func (side *compareSide) mayLack(keys []string) (doubtful []string, err error) {
	const keysPerCommand = 100
	groups := map[slots.Slot][]string{}
	for _, key := range keys {
		var slot slots.Slot
		if !side.standalone {
			slot = side.pinning.Of(side.db, []byte(key))
		}
		groups[slot] = append(groups[slot], key)
	}
	commands, replies := map[*topology.Node][][]string{}, map[*topology.Node]*[]string{}
	var nodes []*topology.Node
	for slot, group := range groups {
		shard := side.owners[slot]
		if shard.lacksDB {
			doubtful = append(doubtful, group...)
			continue
		}
		if replies[shard.Node] == nil {
			replies[shard.Node], nodes = new([]string), append(nodes, shard.Node)
		}
		for part := range slices.Chunk(group, keysPerCommand) {
			commands[shard.Node] = append(commands[shard.Node], append([]string{"EXISTS"}, part...))
		}
	}
	err = side.v.Each(nodes, func(n *topology.Node) error {
		counts, err := n.Conn.Exchange(client.Timeout, commands[n])
		for i, count := range counts { // An error reply counts no key.
			if asked := commands[n][i][1:]; count.IsError() || client.IntegerOf(count) != int64(len(asked)) {
				*replies[n] = append(*replies[n], asked...)
			}
		}
		return err
	})
	for _, more := range replies {
		doubtful = append(doubtful, *more...)
	}
	return doubtful, side.explain(err)
}
