package keys

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// migrateSpecs is MIGRATE. Its handler is the server's: it talks with another node. What is
// done to the keys on this side is here.
var migrateSpecs = []*core.Spec{{
	Name: "migrate", Arity: -6, Flags: core.Write | core.MovableKeys, Traits: trait.NoTenants | trait.NodePortOnly,
	Cats: core.CatKeyspace | core.CatDangerous, Tips: []string{"nondeterministic_output"}, Blocks: true,
	Keys: []core.KeySpec{
		core.One(3, core.KeyRW|core.KeyAccess|core.KeyDelete),
		{Flags: core.KeyRW | core.KeyAccess | core.KeyDelete | core.KeyIncomplete, Keyword: "KEYS", From: -2, Last: -1,
			Step: 1},
	},
	FindKeys: migrateKeys,
}}

// migrateKeys finds the key, or those behind KEYS if that is empty.
func migrateKeys(args [][]byte, out []core.KeyPos) ([]core.KeyPos, bool) {
	const flags = core.KeyRW | core.KeyAccess | core.KeyDelete
	if len(args) < 6 {
		return out, false
	}
	if len(args[3]) > 0 {
		return append(out, core.KeyPos{Arg: 3, Flags: flags}), true
	}
	for i := 6; i < len(args); i++ {
		switch a := args[i]; {
		case core.EqualFold(a, "auth"):
			i++
		case core.EqualFold(a, "auth2"):
			i += 2
		case core.EqualFold(a, "keys"):
			for i++; i < len(args); i++ {
				out = append(out, core.KeyPos{Arg: i, Flags: flags})
			}
			return out, true
		}
	}
	return append(out, core.KeyPos{Arg: 3, Flags: flags}), true // without KEYS, the empty string is the key
}

// IsPayloadRefused reports whether an error reply to RESTORE is about the payload's version or checksum.
func IsPayloadRefused(reply string) bool { return reply == errPayload }
