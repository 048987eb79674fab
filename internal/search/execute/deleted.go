package execute

import (
	"context"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/reply"
	"clusternode/internal/search/request"
	"clusternode/internal/search/shard"
)

// keysPerCheck keeps the query that looks for deleted documents small.
const keysPerCheck = 4096

// checkTimeout is short, because a client that gives up on the read would lose its rows.
const checkTimeout = 500 * time.Millisecond

// withoutDeleted leaves out the rows of a cursor whose documents are no longer in the index. The cursor
// has already given up the rows, so a check that fails keeps all of them: they were correct for the query.
func (e *Executor) withoutDeleted(x *core.Ctx, index string, rows reply.Rows) reply.Rows {
	if rows.Keys == nil || !e.upgraded() { // a shard of release 0.4.0 answers no query for FT.CURSOR
		return rows
	}
	indexed, err := e.indexedKeys(x, index, rows.Keys)
	if err != nil {
		return rows
	}
	var kept []int
	for i, key := range rows.Keys {
		if indexed[key] {
			kept = append(kept, i)
		}
	}
	return reply.Rows{Total: rows.Total, Count: len(kept), Row: func(i int) []aggregate.Property { return rows.Row(kept[i]) }}
}

// indexedKeys returns those of the keys that the index has. It reads no documents.
func (e *Executor) indexedKeys(x *core.Ctx, index string, keys []string) (map[string]bool, error) {
	memory := x.Env.Tenants.Account(x.C.DB).NewQuery()
	defer memory.Release()
	ctx, cancel := e.QueryContext(x, checkTimeout)
	defer cancel()
	indexed := make(map[string]bool, len(keys))
	for chunk := range slices.Chunk(keys, keysPerCheck) {
		args := [][]byte{[]byte("*"), []byte("INKEYS"), []byte(strconv.Itoa(len(chunk)))}
		for _, key := range chunk {
			args = append(args, []byte(key))
		}
		query := e.newCommand(x, request.KindAggregate, args)
		query.MaxRows = len(chunk)
		c, err := e.callFor(x, index, query, memory)
		if err != nil {
			return nil, err
		}
		c.complete = true
		var result *aggregate.Result
		err = c.runRounds(ctx, func(ctx context.Context, shards shard.Evaluator) (err error) {
			result, err = c.merged(ctx, shards)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, key := range keysOf(result.Rows) {
			indexed[key] = true
		}
	}
	return indexed, nil
}

func keysOf(rows []aggregate.Row) []string {
	keys := make([]string, len(rows))
	for i := range rows {
		keys[i] = rows[i].Key
	}
	return keys
}
