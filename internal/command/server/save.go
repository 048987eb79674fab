package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// SaveSpecs are the commands about files with the data. The server has the
// handlers.
var SaveSpecs = []*core.Spec{
	{Name: "save", Arity: 1, Flags: core.Admin | core.NoScript | core.NoAsyncLoading | core.NoMulti,
		Traits: trait.NoTenants, Blocks: true},
	{Name: "bgsave", Arity: -1, Flags: core.Admin | core.NoScript | core.NoAsyncLoading, Traits: trait.NoTenants,
		Lock: core.LockGate},
	{Name: "lastsave", Arity: 1, Flags: core.Loading | core.Stale | core.Fast,
		Traits: trait.Neutral | trait.AdminViaProxy, Cats: core.CatAdmin | core.CatDangerous,
		Tips: core.TipsNondeterministic},
	{Name: "bgrewriteaof", Arity: 1, Flags: core.Admin | core.NoScript | core.NoAsyncLoading, Traits: trait.NoTenants,
		Blocks: true},
}
