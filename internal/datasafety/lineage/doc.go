// Package lineage records which writes of a shard's earlier replication IDs its present primary has. A node uses that
// to find out whether a retained set has anything that the shard lacks, and whether a failover has kept the writes of a
// proxy's client.
//
// A primary announces its [Lineage] in its record, and its successor inherits it. Each failover and each restart ends
// one replication ID at some offset. Another copy may have further writes under that ID. They were never acknowledged
// if the successor was elected from the in-sync set without having restarted, and otherwise they may have been.
//
// The package is pure. Start at lineage.go. trail.go follows the slots of a copy through migrations.
// docs/internals/data-safety.md explains the rules.
package lineage
