package member

import (
	"math"
	"time"

	"clusternode/cluster"
	"clusternode/internal/redislog"
	"clusternode/migration"
	"clusternode/slots"
)

// config is the machine's configuration, read from the directives.
func (b *Member) config() cluster.Config {
	c := b.cfg
	port, tlsPort := int(c.Int("port")), int(c.Int("tls-port"))
	busPort := int(c.Int("cluster-port"))
	if busPort == 0 {
		busPort = defaultBusPort(port, tlsPort, c.Bool("tls-cluster"))
	}
	endpoint := cluster.EndpointIP
	switch c.String("cluster-preferred-endpoint-type") {
	case "hostname":
		endpoint = cluster.EndpointHostname
	case "unknown-endpoint":
		endpoint = cluster.EndpointUnknown
	}
	var outer [cluster.MaxListeners]slots.Endpoint
	for i, l := range c.ClusterListeners() {
		outer[i] = slots.Endpoint{Host: l.AnnouncedHost, Port: l.AnnouncedPort}
	}
	return cluster.Config{
		NodeTimeout: time.Duration(c.Int("cluster-node-timeout")) * time.Millisecond,
		Port:        port, TLSPort: tlsPort, BusPort: busPort, AnnounceTLSPort: int(c.Int("cluster-announce-tls-port")),
		AnnounceIP: c.String("cluster-announce-ip"), AnnouncePort: int(c.Int("cluster-announce-port")),
		AnnounceBusPort: int(c.Int("cluster-announce-bus-port")), AnnounceHostname: c.String("cluster-announce-hostname"),
		AnnounceClients: cluster.ClientEndpoints{
			IPv4: c.String("cluster-announce-client-ipv4"), IPv6: c.String("cluster-announce-client-ipv6"),
			Port: int(c.Int("cluster-announce-client-port")), TLSPort: int(c.Int("cluster-announce-client-tls-port")),
		},
		AnnounceHumanNodename: b.nodeName(), PreferredEndpoint: endpoint,
		Databases: int(c.Int("cluster-databases")), Pinning: slots.Pinning(c.Int("cluster-pinned-from")), Keyspace: b.keyspace,
		ShardName: c.String("cluster-shard-name"), Outer: outer, Zone: c.String("availability-zone"),
		RequireFullCoverage: c.Bool("cluster-require-full-coverage"), AllowReadsWhenDown: c.Bool("cluster-allow-reads-when-down"),
		AllowReplicaMigration: c.Bool("cluster-allow-replica-migration"), ReplicaNoFailover: c.Bool("cluster-replica-no-failover"),
		ValidityFactor: int(c.Int("cluster-replica-validity-factor")), ReplicaPing: time.Duration(c.Int("repl-ping-replica-period")) * time.Second,
		Archive:    c.String("archive-url") != "",
		Durability: modes[c.String("cluster-durability")], Cache: b.cfg.IsCache(),
		MinInSyncReplicas: int(c.Int("cluster-min-in-sync-replicas")),
		Region:            c.String("cluster-region"), ActiveRegion: c.String("cluster-active-region"),
		Voters: b.voters, Witness: b.witness, Autopilot: b.autopilotConfig(),
		Migration: migration.Replicas{}, MigrationBarrier: int(c.Int("cluster-migration-barrier")),

		ManualFailoverTimeout: b.manualFailoverTimeout(),
		BlacklistTTL:          time.Duration(min(c.Int("cluster-blacklist-ttl"), math.MaxInt32)) * time.Second,
	}
}

var modes = map[string]cluster.Mode{"auto": cluster.ModeAuto, "async": cluster.ModeAsync, "sync": cluster.ModeSync}

func (b *Member) manualFailoverTimeout() time.Duration {
	return time.Duration(b.cfg.Int("cluster-manual-failover-timeout")) * time.Millisecond
}

// busLog brings the bus' lines into the node's log.
type busLog struct{ log *redislog.Logger }

// Log implements gossip.Logger.
func (l busLog) Log(level cluster.LogLevel, text string) {
	switch level {
	case cluster.LogDebug:
		l.log.Debug("%s", text)
	case cluster.LogVerbose:
		l.log.Verbose("%s", text)
	case cluster.LogNotice:
		l.log.Notice("%s", text)
	default:
		l.log.Warning("%s", text)
	}
}
