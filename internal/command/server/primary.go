package server

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// PrimarySpecs are the commands with which replicas attach to a primary and
// clients ask how far those are. Replicas belong to the server, and so do the
// handlers.
var PrimarySpecs = []*core.Spec{
	{Name: "psync", Arity: -3, Flags: core.Admin | core.NoScript | core.NoAsyncLoading | core.NoMulti,
		Traits: trait.NoTenants, Lock: core.LockGate},
	{Name: "sync", Arity: 1, Flags: core.Admin | core.NoScript | core.NoAsyncLoading | core.NoMulti,
		Traits: trait.NoTenants, Lock: core.LockGate},
	{Name: "replconf", Arity: -1, Flags: core.Admin | core.NoScript | core.Loading | core.Stale | core.AllowBusy,
		Traits: trait.NoTenants},
	{Name: "role", Arity: 1, Flags: core.NoScript | core.Loading | core.Stale | core.Fast,
		Traits: trait.Scoped | trait.AdminViaProxy, Cats: core.CatAdmin | core.CatDangerous},
	{Name: "wait", Arity: 3, Flags: core.Blocking, Traits: trait.Neutral, Cats: core.CatConnection, Tips: waitTips},
	{Name: "waitaof", Arity: 4, Flags: core.Blocking, Traits: trait.Neutral, Cats: core.CatConnection, Tips: waitTips},
}

var waitTips = []string{"request_policy:all_shards", "response_policy:agg_min"}

// WaitFor is a parsed WAIT or WAITAOF: how many replicas, and whether this node,
// have to have the client's last write, and until when.
type WaitFor struct {
	Local    int64 // WAITAOF: 0 or 1
	Replicas int64
	Until    int64 // unix milliseconds; 0: for ever
}

// ParseWait reads the arguments of WAIT numreplicas timeout. problem is the
// error's text, "" if there is none.
func ParseWait(args [][]byte, now int64) (w WaitFor, problem string) {
	if w.Replicas, problem = core.ParseBetween(args[1], math.MinInt64, math.MaxInt64, ""); problem == "" {
		w.Until, problem = core.TimeoutMillis(args[2], now)
	}
	return w, problem
}

// ParseWaitAOF reads the arguments of WAITAOF numlocal numreplicas timeout.
func ParseWaitAOF(args [][]byte, now int64) (w WaitFor, problem string) {
	if w.Local, problem = ZeroOrOne(args[1]); problem == "" {
		w.Replicas, problem = core.ParseBetween(args[2], 0, math.MaxInt64, "ERR value is out of range, must be positive")
	}
	if problem == "" {
		w.Until, problem = core.TimeoutMillis(args[3], now)
	}
	return w, problem
}

// ZeroOrOne reads an integer that is one of them. problem is the error's text, ""
// if there is none.
func ZeroOrOne(arg []byte) (n int64, problem string) {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, resp.ErrNotInteger
	case n < 0 || n > 1:
		return 0, "ERR value is out of range, value must between 0 and 1"
	}
	return n, ""
}
