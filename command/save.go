package command

// SaveSpecs are the commands about files with the data. The server has the
// handlers.
var SaveSpecs = []*Spec{
	{Name: "save", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading | NoMulti, Blocks: true},
	{Name: "bgsave", Arity: -1, Flags: Admin | NoScript | NoAsyncLoading, Lock: LockGate},
	{Name: "lastsave", Arity: 1, Flags: Loading | Stale | Fast, Cats: CatAdmin | CatDangerous, Tips: changesByItself},
	{Name: "bgrewriteaof", Arity: 1, Flags: Admin | NoScript | NoAsyncLoading, Blocks: true},
}
