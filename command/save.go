package command

import "clusternode/internal/trait"

// SaveSpecs are the commands about files with the data. The server has the
// handlers.
var SaveSpecs = []*Spec{
	{Name: "save", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading | NoMulti, Traits: trait.NoTenants, Blocks: true},
	{Name: "bgsave", Arity: -1, Flags: Admin | NoScript | NoAsyncLoading, Traits: trait.NoTenants, Lock: LockGate},
	{Name: "lastsave", Arity: 1, Flags: Loading | Stale | Fast, Traits: trait.Neutral | trait.AdminViaProxy, Cats: CatAdmin | CatDangerous, Tips: changesByItself},
	{Name: "bgrewriteaof", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading, Traits: trait.NoTenants, Blocks: true},
}
