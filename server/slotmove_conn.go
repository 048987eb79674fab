package server

import (
	"strings"

	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
	"clusternode/migration/transfer"
	"clusternode/resp"
)

// Package migration/transfer runs atomic slot migrations. This file has the parts that use a connection or a worker.

// slotMoves are the node's slot migrations and the commands that wait for them.
type slotMoves struct {
	transfer.Slots
	open  transfer.OpenSlots
	holds pausing.Holds
}

func (s *Server) slotMoveHandlers() map[string]core.Handler {
	inCluster := func(h core.Handler) core.Handler {
		return func(x *core.Ctx) {
			if s.bus == nil {
				x.W.Error(resp.ErrNoCluster)
				return
			}
			h(x)
		}
	}
	return map[string]core.Handler{
		"cluster|migrateslots":         inCluster(s.slotMoves.MigrateSlots),
		"cluster|getslotmigrations":    inCluster(s.slotMoves.GetSlotMigrations),
		"cluster|cancelslotmigrations": inCluster(s.slotMoves.CancelSlotMigrations),
		"cluster|migration":            inCluster(s.slotMoves.Migration),
		"cluster|syncslots": func(x *core.Ctx) {
			// Redis 8 and Valkey 9 tell their replicas about migrations. The keys and their deletion arrive as separate commands.
			if x.C.Has(core.ClientPrimary) {
				x.W.OK()
				return
			}
			inCluster(s.handleSyncSlots)(x)
		},
	}
}

// handleSyncSlots is CLUSTER SYNCSLOTS, which only nodes send.
func (s *Server) handleSyncSlots(x *core.Ctx) {
	c := connOf(x)
	switch sub := strings.ToLower(string(x.Args[2])); {
	case x.C.Has(core.ClientInExec):
		x.W.Error(resp.ErrNotInMulti)
	case sub == "establish" && s.recovering():
		x.W.Error(resp.ErrLoading)
	case sub == "establish" && c.imports != nil:
		x.W.Error(resp.ErrSyntax)
	case sub == "establish":
		if c.imports = s.slotMoves.Establish(x, importConn{c}); c.imports != nil {
			c.Flags |= core.ClientImports
		}
	case sub == "export":
		s.slotMoves.Export(x)
	case sub == "export-state" && len(x.Args) == 4:
		s.slotMoves.ExportState(x)
	case c.imports == nil:
		x.W.Error(transfer.NoImport)
	case sub == "ack" && len(x.Args) == 4:
		s.slotMoves.Ack(x, c.imports, s.rates.LocalCommands.Recent(recentTicks))
	case sub == "standbys" && len(x.Args) == 4:
		s.slotMoves.AwaitStandbys(x, c.imports)
	case sub == "sizes":
		s.slotMoves.Sizes(x, c.imports)
	case sub == "finish" && len(x.Args) == 4:
		s.slotMoves.Finish(x, c.imports)
	default:
		x.W.Error(resp.ErrSyntax)
	}
}

// importConn implements transfer.SourceConn.
type importConn struct{ c *conn }

// Buffering reports whether a large value is arriving in the query buffer.
func (i importConn) Buffering() bool {
	usual := clientcmd.ConnBytes + readChunk
	if i.c.tls != nil {
		usual += sessionBytes
	}
	return i.c.weight.bytes.Load() > int64(usual)
}

func (i importConn) Close() {
	i.c.killed.Store(true)
	i.c.owner.post(message{kind: messageHangUp, c: i.c})
}
