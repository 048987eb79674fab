package manage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/indexer"
)

// A request to a shard is the Layout of an index, and then its name.
const layoutSize = 8

var errOtherDefinition = fmt.Errorf("%w: a node has another definition of the index", fanout.ErrRetry)

func requestFor(x *catalog.Index) []byte {
	return append(binary.BigEndian.AppendUint64(nil, x.Layout), x.Name...)
}

// requested returns the index of a request, if the user may use its keys on this node.
func (m *Manager) requested(r *fanout.Request, use core.KeyFlags) (*catalog.Index, error) {
	if len(r.Payload) < layoutSize {
		return nil, errtext.Wording("ERR The request names no index")
	}
	x := m.Indexes().Get(r.DB, string(r.Payload[layoutSize:]))
	if x == nil || x.Layout != binary.BigEndian.Uint64(r.Payload) {
		return nil, errOtherDefinition
	}
	return x, m.permit(r.Caller, x.Definition, use)
}

// open waits until this node's index has all earlier writes.
func (m *Manager) open(ctx context.Context, r *fanout.Request, x *catalog.Index, patience time.Duration) (*indexer.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	scope := indexer.Scope{DB: r.DB, Slots: r.Slots, InUnit: indexer.InUnit(r.Caller)}
	if scope.InUnit {
		scope.Now = r.Caller.Now
	}
	reader, err := m.o.Indexer.Open(ctx, scope, x.Name)
	switch {
	case errors.Is(err, indexer.ErrNoIndex):
		return nil, errOtherDefinition
	case err != nil:
		return nil, withCode(err)
	}
	return reader, nil
}

// withCode makes an error a complete reply.
func withCode(err error) error {
	switch err.(type) {
	case errtext.Wording, fanout.ReplyError:
		return err
	}
	return errtext.Wording("ERR " + strings.TrimPrefix(err.Error(), "ERR "))
}
