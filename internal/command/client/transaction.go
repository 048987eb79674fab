package client

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// TransactionSpecs are MULTI and what goes with it. The queue of commands and
// the watched keys belong to the connection, so the handlers are the server's.
var TransactionSpecs = []*core.Spec{
	{Name: "multi", Arity: 1,
		Flags:  core.NoScript | core.Loading | core.Stale | core.Fast | core.AllowBusy | core.Immediate,
		Traits: trait.Neutral, Cats: core.CatTransaction},
	{Name: "exec", Arity: 1, Flags: core.NoScript | core.Loading | core.Stale | core.SkipSlowlog | core.Immediate,
		Traits: trait.Neutral, Cats: core.CatTransaction},
	{Name: "discard", Arity: 1,
		Flags:  core.NoScript | core.Loading | core.Stale | core.Fast | core.AllowBusy | core.Immediate,
		Traits: trait.Neutral, Cats: core.CatTransaction},
	{Name: "watch", Arity: -2,
		Flags: core.NoScript | core.Loading | core.Stale | core.Fast | core.AllowBusy | core.Immediate,
		Cats:  core.CatTransaction, Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO)}},
	{Name: "unwatch", Arity: 1, Flags: core.NoScript | core.Loading | core.Stale | core.Fast | core.AllowBusy,
		Traits: trait.Neutral, Cats: core.CatTransaction},
}
