package command

// Families lists every family of commands, including the registered ones, for NewTable.
func Families() [][]*Spec {
	return append([][]*Spec{
		StringSpecs, BitmapSpecs, GenericSpecs, ConnectionSpecs, TransactionSpecs,
		ModuleSpecs, ServerSpecs, IntrospectionSpecs, DebugSpecs, ConfigSpecs, ClusterSpecs,
		SetSpecs, StreamSpecs, ListSpecs, BlockingSpecs, SortSpecs, ZSetSpecs, HashSpecs,
		HyperLogLogSpecs, GeoSpecs, ObserveSpecs, PubSubSpecs, PrimarySpecs, ReplicaSpecs, SaveSpecs,
		ScriptSpecs, aclSpecs,
	}, registeredSpecs...)
}
