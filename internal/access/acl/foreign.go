package acl

import (
	"slices"
	"strings"
)

// Rules may name the commands and categories of Redis 8.8 and Valkey 9.1 that this server lacks.
// Such a rule allows and denies nothing, and is kept so that saved users still suit those servers.

// foreignNames are consulted only for names that the command table does not have. The table of a Sentinel
// lacks the commands of arrays, vector sets and sketches, and earlier releases accepted rules for them there.
var foreignNames = strings.Fields(`
	@cms @cuckoo @search @tdigest @timeseries @topk
	arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset
	arnext arop arring arscan arseek arset
	vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim`)

// modulePrefixes begin the commands of the modules that those servers are distributed with.
var modulePrefixes = []string{"bf", "cf", "cms", "ft", "json", "tdigest", "topk", "ts"}

// isForeign reports whether a lower-case name, with '@' for a category, is one of them.
func isForeign(name string) bool {
	if prefix, rest, ok := strings.Cut(name, "."); ok {
		return slices.Contains(modulePrefixes, prefix) && rest != "" && strings.Trim(rest, "abcdefghijklmnopqrstuvwxyz_") == ""
	}
	return slices.Contains(foreignNames, name)
}
