package command

import (
	"clusternode/internal/command/bitmap"
	"clusternode/internal/command/client"
	"clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/debug"
	"clusternode/internal/command/families"
	"clusternode/internal/command/geo"
	"clusternode/internal/command/hash"
	"clusternode/internal/command/hyperloglog"
	"clusternode/internal/command/keys"
	"clusternode/internal/command/list"
	"clusternode/internal/command/pubsub"
	"clusternode/internal/command/scripting"
	"clusternode/internal/command/server"
	"clusternode/internal/command/set"
	"clusternode/internal/command/stream"
	"clusternode/internal/command/strings"
	"clusternode/internal/command/zset"
)

// These are the rows of the built-in families.
var (
	IntrospectionSpecs = core.IntrospectionSpecs
	BitmapSpecs        = bitmap.Specs
	ConnectionSpecs    = client.Specs
	TransactionSpecs   = client.TransactionSpecs
	ClusterSpecs       = cluster.Specs
	DebugSpecs         = debug.Specs
	BlockingSpecs      = families.BlockingSpecs
	GeoSpecs           = geo.Specs
	HashSpecs          = hash.Specs
	HyperLogLogSpecs   = hyperloglog.Specs
	GenericSpecs       = keys.Specs
	SortSpecs          = keys.SortSpecs
	ListSpecs          = list.Specs
	PubSubSpecs        = pubsub.Specs
	ScriptSpecs        = scripting.Specs
	ConfigSpecs        = server.ConfigSpecs
	ModuleSpecs        = server.ModuleSpecs
	ObserveSpecs       = server.ObserveSpecs
	PrimarySpecs       = server.PrimarySpecs
	ReplicaSpecs       = server.ReplicaSpecs
	SaveSpecs          = server.SaveSpecs
	ServerSpecs        = server.Specs
	SetSpecs           = set.Specs
	StreamSpecs        = stream.Specs
	StringSpecs        = strings.Specs
	ZSetSpecs          = zset.Specs
)

func init() {
	families.ReadFrom(
		&IntrospectionSpecs, &BitmapSpecs, &ConnectionSpecs, &TransactionSpecs, &ClusterSpecs, &DebugSpecs,
		&BlockingSpecs, &GeoSpecs, &HashSpecs, &HyperLogLogSpecs, &GenericSpecs, &SortSpecs, &ListSpecs,
		&PubSubSpecs, &ScriptSpecs, &ConfigSpecs, &ModuleSpecs, &ObserveSpecs, &PrimarySpecs, &ReplicaSpecs,
		&SaveSpecs, &ServerSpecs, &SetSpecs, &StreamSpecs, &StringSpecs, &ZSetSpecs,
	)
}
