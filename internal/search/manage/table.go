package manage

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// moduleVersion is that of Redis 8.4, the first with FT.HYBRID.
const moduleVersion = 80400

// Family has the commands whose handlers a Manager supplies. Like the queries, they have neither keys nor
// a request policy, so a cluster client sends them to any one node.
var Family = &core.Family{
	Group: "search", Category: "search", Module: "search", ModuleVersion: moduleVersion, Docs: docs,
	Specs: []*core.Spec{
		only(0, adding("ft.create", -5)),
		adding("ft.alter", -6),
		adding("ft.aliasadd", 3),
		adding("ft.aliasupdate", 3),
		adding("ft.synupdate", -4),
		adding("ft.dictadd", -3),
		{Name: "ft.dictdel", Arity: -3, Flags: core.Write, Traits: trait.Scoped, Lock: core.LockGate},
		{Name: "ft.aliasdel", Arity: 2, Flags: core.Write, Traits: trait.Scoped, Lock: core.LockGate},
		dropping("ft.dropindex"),
		dropping("ft.drop"),

		only(0, querying("ft.info", 2)),
		only(core.CatAdmin|core.CatSlow, querying("ft._list", 1)),
		querying("ft.aliaslist", 2),
		querying("ft.syndump", 2),
		querying("ft.dictdump", 2),
		{Name: "ft._dump", Arity: 1, Flags: core.Admin | core.NoScript, Traits: trait.NoTenants, Blocks: true},
		{Name: "ft.config", Arity: -2, Subs: []*core.Spec{
			{Name: "get", Arity: 3, Flags: configFlags, Traits: trait.Neutral | trait.AdminViaProxy, Cats: core.CatAdmin, Handler: configGet},
			{Name: "set", Arity: 4, Flags: configFlags | core.Admin, Traits: trait.NoTenants, Blocks: true, Handler: configSet},
			{Name: "help", Arity: -2, Flags: core.Loading | core.Stale, Handler: configHelp},
		}},

		// A Redis primary sends these to its replicas.
		only(0, adding("ft._createifnx", -5)),
		adding("ft._alterifnx", -6),
		adding("ft._aliasaddifnx", 3),
		{Name: "ft._aliasdelifx", Arity: 2, Flags: core.Write, Traits: trait.Scoped, Lock: core.LockGate},
		dropping("ft._dropindexifx"),
		dropping("ft._dropifx"),

		// A Valkey primary in cluster mode sends this instead of FT.CREATE and FT.DROPINDEX.
		adding("ft.internal_update", 4),
	},
}

// Queries has the commands whose handlers package execute supplies.
var Queries = &core.Family{
	Group: "search", Category: "search", Module: "search", Docs: docs,
	Specs: []*core.Spec{
		querying("ft.search", -3),
		querying("ft.aggregate", -3),
		querying("ft.hybrid", -7),
		querying("ft.profile", -5),
		querying("ft.explain", -3),
		querying("ft.explaincli", -3),
		querying("ft.tagvals", 3),
		querying("ft.spellcheck", -3),
		{Name: "ft.cursor", Arity: -2, Subs: []*core.Spec{querying("read", -4), querying("del", 4), querying("gc", 4)}},
	},
}

const configFlags = core.NoScript | core.Loading | core.Stale

func adding(name string, arity int) *core.Spec {
	return &core.Spec{Name: name, Arity: arity, Traits: trait.Scoped, Flags: core.Write | core.DenyOOM, Lock: core.LockGate}
}

// dropping commands take the gate themselves, after they have deleted the documents.
func dropping(name string) *core.Spec {
	return &core.Spec{Name: name, Arity: -2, Traits: trait.Scoped, Flags: core.Write, Cats: core.CatDangerous, Blocks: true}
}

func querying(name string, arity int) *core.Spec {
	return &core.Spec{Name: name, Arity: arity, Traits: trait.Scoped, Flags: core.ReadOnly, Blocks: true, QueriesDB: true}
}

// only gives a command these ACL categories beside @search, as in Redis, and not those that its flags imply.
func only(cats core.Categories, spec *core.Spec) *core.Spec {
	spec.Cats = cats
	spec.OnlyCats = true
	return spec
}
