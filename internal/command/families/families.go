package families

import (
	"slices"

	"clusternode/internal/command/bitmap"
	"clusternode/internal/command/client"
	"clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/debug"
	"clusternode/internal/command/geo"
	"clusternode/internal/command/hash"
	"clusternode/internal/command/hyperloglog"
	"clusternode/internal/command/keys"
	"clusternode/internal/command/list"
	"clusternode/internal/command/pubsub"
	"clusternode/internal/command/scripting"
	"clusternode/internal/command/sentinel"
	"clusternode/internal/command/server"
	"clusternode/internal/command/set"
	"clusternode/internal/command/stream"
	"clusternode/internal/command/strings"
	"clusternode/internal/command/zset"
)

// BlockingSpecs are the blocking commands on lists and sorted sets.
var BlockingSpecs = slices.Concat(list.BlockingSpecs, zset.BlockingSpecs)

// builtin lists the rows of the built-in families. Their order gives the commands their IDs.
var builtin = []*[]*core.Spec{
	&strings.Specs, &bitmap.Specs, &keys.Specs, &client.Specs, &client.TransactionSpecs, &server.ModuleSpecs,
	&server.Specs, &core.IntrospectionSpecs, &debug.Specs, &server.ConfigSpecs, &cluster.Specs, &set.Specs,
	&stream.Specs, &list.Specs, &BlockingSpecs, &keys.SortSpecs, &zset.Specs, &hash.Specs, &hyperloglog.Specs,
	&geo.Specs, &server.ObserveSpecs, &pubsub.Specs, &server.PrimarySpecs, &server.ReplicaSpecs, &server.SaveSpecs,
	&scripting.Specs, &server.ACLSpecs,
}

// All returns the rows of the built-in and the registered families, for core.NewTable.
func All() [][]*core.Spec {
	var all [][]*core.Spec
	for _, rows := range builtin {
		all = append(all, *rows)
	}
	return append(all, core.RegisteredFamilies()...)
}

// ReadFrom makes All read built-in families from other variables, which hold the same rows so far. Package command
// calls it while the program is initialized, because a program may add its commands to the variables there.
func ReadFrom(variables ...*[]*core.Spec) {
	for _, v := range variables {
		i := slices.IndexFunc(builtin, func(rows *[]*core.Spec) bool { return (*rows)[0] == (*v)[0] })
		builtin[i] = v
	}
}

// NewSentinelTable builds the table of a sentinel. handlers are as for NewTable; the one named
// "sentinel" runs all subcommands of SENTINEL.
func NewSentinelTable(handlers map[string]core.Handler) *core.Table {
	return sentinel.NewTable(handlers, All())
}
