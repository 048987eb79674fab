package info

import "clusternode/metrics"

// clientsSection is INFO clients. pubsub_clients and watching_clients are fields
// of Redis 7.4, the last three of Valkey 8.
var clientsSection = section{Title: "Clients", Items: []item{
	gauge("connected_clients", func(s *sample) int64 {
		return s.Counters.Clients.Load() - int64(s.Primary.ReplicaCount())
	}).As("connected_clients"),
	gauge("cluster_connections", (*sample).clusterLinks).As("cluster_connections"),
	setting("maxclients", "maxclients").As("max_clients"),
	gauge("client_recent_max_input_buffer", func(s *sample) int64 { return int64(s.maxBuffers().input) }).
		In(metrics.Bytes).As("client_recent_max_input_buffer_bytes"),
	gauge("client_recent_max_output_buffer", func(s *sample) int64 { return int64(s.maxBuffers().output) }).
		In(metrics.Bytes).As("client_recent_max_output_buffer_bytes"),
	gauge("blocked_clients", func(s *sample) int64 { return s.Host.Clients().Blocked }).As("blocked_clients"),
	gauge("tracking_clients", func(s *sample) int64 { return s.Host.Clients().Tracking }).As("tracking_clients"),
	gauge("pubsub_clients", func(s *sample) int64 { return s.Host.Clients().PubSub }).As("pubsub_clients"),
	gauge("watching_clients", func(s *sample) int64 { return s.Counters.WatchingClients.Load() }).
		As("watching_clients"),
	gauge("clients_in_timeout_table", func(s *sample) int64 { return s.Counters.BlockedWithTimeout.Load() }).
		As("clients_in_timeout_table"),
	gauge("total_blocking_keys", func(s *sample) int64 { return s.Keyspace.WaitedKeys() }).As("total_blocking_keys"),
	gauge("total_blocking_keys_on_nokey", func(s *sample) int64 { return s.Keyspace.RemovalKeys() }).
		As("total_blocking_keys_on_nokey"),
	text("paused_reason", func(s *sample) string {
		if action, _ := s.Pause.State(s.Now); action == "none" {
			return action
		}
		return "client_pause"
	}),
	text("paused_actions", func(s *sample) string { action, _ := s.Pause.State(s.Now); return action }),
	gauge("paused_timeout_milliseconds", func(s *sample) int64 { _, left := s.Pause.State(s.Now); return left }),
}}

type bufferSizes struct{ input, output int }

func (s *sample) maxBuffers() *bufferSizes {
	return s.cache.buffers.get(func() bufferSizes {
		input, output := s.Host.MaxBuffers()
		return bufferSizes{input, output}
	})
}

// clusterLinks returns the number of connections of the cluster bus.
func (s *sample) clusterLinks() int64 {
	if !s.hasClusterBus() {
		return 0
	}
	return int64(s.Cluster.Stats().Links)
}
