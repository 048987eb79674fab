//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// tlsServer is a server process, and a client on its tls-port.
type tlsServer struct {
	*redis.Client
	process *testserver.Server
	port    string
}

// startTLSServer starts this project's server if oracle is "".
func startTLSServer(t *testing.T, oracle string, files certgen.Files, args ...string) *tlsServer {
	bin, err := testserver.Ours()
	if oracle != "" {
		bin, err = testserver.Oracle(oracle)
	}
	require.NoError(t, err)
	args = append(append(files.Args(), "--tls-replication", "yes", "--tls-cluster", "yes", "--repl-diskless-sync-delay", "0"), args...)
	s := &tlsServer{process: testserver.Start(t, bin, testserver.Options{Args: args})}
	poll.Until(t, func() bool { // another test may take the port first
		port, _ := testserver.FreePort()
		s.port = strconv.Itoa(port)
		reply, err := s.process.Do("CONFIG", "SET", "tls-port", s.port)
		return err == nil && port != 0 && !reply.IsError()
	})
	s.Client = redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + s.port, TLSConfig: files.ClientConfig(),
		MaxRetries: -1, DialTimeout: time.Minute, ReadTimeout: time.Minute})
	t.Cleanup(func() { s.Close() })
	return s
}

func (s *tlsServer) awaitInfo(t *testing.T, text string) {
	t.Helper()
	poll.Contains(t, text, func() string { return s.Info(t.Context()).Val() }, text)
}

func (s *tlsServer) replicate(t *testing.T, primary *tlsServer) {
	require.NoError(t, s.Do(t.Context(), "REPLICAOF", "127.0.0.1", primary.port).Err())
	primary.awaitInfo(t, "port="+s.port+",state=online")
	s.awaitInfo(t, "master_link_status:up")
}

func TestTLSWithRealServers(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	long := strings.Repeat("0123456789abcdefg", 100_000)
	for _, oracle := range []string{"redis72", "redis8", "valkey"} {
		for name, pair := range map[string][2]string{"from " + oracle: {oracle, ""}, "to " + oracle: {"", oracle}} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				ctx := t.Context()
				from, to := startTLSServer(t, pair[0], files, "--rdbcompression", "no"), startTLSServer(t, pair[1], files)
				arrives := func(key string) {
					poll.Until(t, func() bool { return to.Get(ctx, key).Val() == long }, key)
				}
				require.NoError(t, from.Set(ctx, "migrated", long, 0).Err())
				require.NoError(t, from.Migrate(ctx, "127.0.0.1", to.port, "migrated", 0, time.Minute).Err())
				arrives("migrated")

				require.NoError(t, from.Set(ctx, "loaded", long, 0).Err())
				to.replicate(t, from)
				arrives("loaded")
				require.NoError(t, from.Set(ctx, "streamed", long, 0).Err())
				arrives("streamed")
				require.NoError(t, from.Do(ctx, "CLIENT", "KILL", "TYPE", "replica").Err())
				from.awaitInfo(t, "sync_partial_ok:1")
				require.NoError(t, from.Set(ctx, "resumed", long, 0).Err())
				arrives("resumed")
			})
		}
	}
}

func TestTLSKillLosesNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	for range 3 {
		ctx := t.Context()
		primary, replica := startTLSServer(t, "", files), startTLSServer(t, "", files)
		replica.replicate(t, primary)
		require.NoError(t, primary.Set(ctx, "n", 0, 0).Err())
		poll.Until(t, func() bool { return replica.Exists(ctx, "n").Val() == 1 })
		var acknowledged atomic.Int64
		var writers sync.WaitGroup
		for range 8 {
			writers.Go(func() {
				for primary.Incr(ctx, "n").Err() == nil {
					acknowledged.Add(1)
				}
			})
		}
		poll.Until(t, func() bool { return acknowledged.Load() > 1000 })
		primary.process.Crash()
		writers.Wait()
		replica.awaitInfo(t, "master_link_status:down")
		n, err := replica.Get(ctx, "n").Int64()
		require.NoError(t, err)
		require.GreaterOrEqual(t, n, acknowledged.Load())
	}
}
