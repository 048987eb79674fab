package cli

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/managed"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// service describes how a managed service presents its nodes. In the texts, {ip} is a node's address, {node} its name,
// {endpoint} the name of the service, and {zone} the domain of both names.
type service struct {
	announced   string   // a node's address in CLUSTER NODES, with {port}
	certificate string   // the name in a node's certificate besides those of certgen; "" without TLS
	hidden      []string // sections and fields of INFO
	untrusted   bool     // an unknown CA has issued the certificates of all nodes but the first
}

var services atomic.Int64

// serve puts the side behind a service, in which each node has its own loopback address. It returns the name that
// leads to all of them in turn, its URL, and those addresses.
func (s service) serve(t *testing.T, d *syncSide) (name, url string, ips []netip.Addr) {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	zone := fmt.Sprintf("cache%d.test", services.Add(1))
	name = "clustercfg." + zone
	var fill []*strings.Replacer
	var addresses []string
	for i, n := range d.servers {
		ip, node := netip.AddrFrom4([4]byte{127, 0, 0, byte(10 + i)}), fmt.Sprintf("node%d.%s", i, zone)
		testDNS.Set(node, ip)
		ips = append(ips, ip)
		fill = append(fill, strings.NewReplacer(
			"{ip}", ip.String(), "{node}", node, "{endpoint}", name, "{zone}", zone, "{port}", strconv.Itoa(port)))
		addresses = append(addresses, fmt.Sprintf(" %s@%d", n.Addr, n.Port+10000), " "+fill[i].Replace(s.announced))
	}
	testDNS.Set(name, ips...)
	url = fmt.Sprintf("redis://mover:secret@%s:%d", name, port)
	for i, n := range d.servers {
		d.on(n, "ACL SETUSER mover on >secret ~* &* +@all -psync -config -migrate")
		front := managed.Front{Hidden: s.hidden, Announced: strings.NewReplacer(addresses...)}
		if s.certificate != "" {
			ca := publicCA
			if s.untrusted && i > 0 {
				ca, err = certgen.NewCA("unknown")
				require.NoError(t, err)
			}
			pair, err := ca.Issue(certgen.Request{Hosts: strings.Fields(fill[i].Replace(s.certificate))})
			require.NoError(t, err)
			front.TLS = &tls.Config{Certificates: []tls.Certificate{pair.TLS}}
			url = strings.Replace(url, "redis:", "rediss:", 1)
		}
		listener, err := net.Listen("tcp", netip.AddrPortFrom(ips[i], uint16(port)).String())
		require.NoError(t, err)
		front.Serve(t, listener, n.Addr)
	}
	return name, url, ips
}

const byIP, byName, byBoth = "{ip}:{port}@1", "{node}:{port}@1", "{ip}:{port}@1,{node}"

// optionalInfo is what a service may leave out of INFO.
var optionalInfo = []string{
	"Server", "Replication", "Cluster", "Keyspace", "Memory", "Persistence", "Stats", "Commandstats", "Modules",
}

func TestMoveFromAManagedCluster(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 3, 0), startSyncSide(t, 0, 0)
	for i := range 30 {
		require.NoError(t, source.client.Set(t.Context(), strconv.Itoa(i), i, 0).Err())
	}
	for name, s := range map[string]service{
		"configuration endpoint":   {announced: byIP},
		"wildcard certificate":     {announced: byName, certificate: "*.{zone}"},
		"certificate of endpoint":  {announced: byIP, certificate: "{endpoint}"},
		"certificate of each node": {announced: byBoth, certificate: "{node} {endpoint}"},
		"no INFO cluster":          {announced: byIP, hidden: []string{"Cluster"}},
		"no INFO at all":           {announced: byIP, hidden: optionalInfo},
	} {
		t.Run(name, func(t *testing.T) {
			defer source.reopen()
			_, url, _ := s.serve(t, source)
			require.Contains(t, run(t, "assess", url, "--json").out, `"shards": 3`)
			succeed(t, "sync", target.addr(), "--from", url, "--cutover", "--watch-source", "0", "--yes", "--replace")
			require.Equal(t, "30", target.do(target.servers[0], "DBSIZE").Str)
			succeed(t, "compare", url, target.addr())
			require.Contains(t, run(t, "import", target.addr(), "--from", url).err, "a cluster node")
		})
	}
}

// A certificate must be for the name that the user gave, or for one that the cluster announces.
func TestSourceNodesAreVerified(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 3, 0), startSyncSide(t, 0, 0)
	for announced, verified := range map[string]bool{byBoth: true, byIP: false} {
		name, url, _ := service{announced: announced, certificate: "{node}"}.serve(t, source)
		got := run(t, "compare", strings.Replace(url, "clustercfg", "node0", 1), target.addr())
		require.Equal(t, verified, got.status == 0, got)
		require.Equal(t, verified, !strings.Contains(got.err, "x509"), got)
		require.Contains(t, run(t, "compare", url, target.addr()).err, "not "+name)
	}
	_, url, _ := service{announced: byBoth, certificate: "*.{zone}", untrusted: true}.serve(t, source)
	require.Contains(t, run(t, "compare", url, target.addr()).err, "unknown authority")
}

func TestSyncFollowsAFailoverBehindAConfigurationEndpoint(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 3, 1), startSyncSide(t, 0, 0)
	_, url, _ := service{announced: byIP, certificate: "{endpoint}"}.serve(t, source)
	stop := source.write()
	r := startSync(t, target, &syncSide{front: url, servers: source.servers}, "--cutover", "--watch-source", "0")
	r.sayYes()
	r.await("estimate", "")
	source.failOver()
	stop()
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
}

func TestSyncFollowsAPrimaryEndpoint(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, hidden := range [][]string{nil, optionalInfo} {
		source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
		source.servers = append(source.servers, source.addReplica())
		first, second := source.servers[0], source.servers[1]
		// A service lists its replicas at addresses that clients cannot reach.
		name, url, ips := service{certificate: "{endpoint}", hidden: append(hidden, "slave0")}.serve(t, source)
		testDNS.Set(name, ips[1])
		require.Contains(t, run(t, "sync", target.addr(), "--from", url).err, "is a replica")

		testDNS.Set(name, ips[0])
		r := startSync(t, target, &syncSide{front: url, servers: source.servers}, "--cutover", "--watch-source", "0")
		r.sayYes()
		r.await("estimate", "")
		source.on(second, "REPLICAOF NO ONE; SET after 1")
		source.on(first, fmt.Sprint("REPLICAOF 127.0.0.1 ", second.Port))
		testDNS.Set(name, ips[1])
		poll.Equal(t, "1", func() string { return target.do(target.servers[0], "GET", "after").Str })
		source.on(second, "SET last 1")
		r.sayYes()
		r.await("cutover", "")
		require.Zero(t, r.wait())
		require.Equal(t, "2", target.do(target.servers[0], "DBSIZE").Str)
	}
}

func TestMovesWithoutASectionOfInfo(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	hosted, own := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	cluster := testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "16")[0]
	const data = "FLUSHALL; SET a 1 EX 9000; SELECT 2; SET b 1 EX 9000"
	for hidden := range slices.Chunk(optionalInfo, 1) {
		t.Run(hidden[0], func(t *testing.T) {
			_, url, _ := service{hidden: hidden}.serve(t, hosted)
			doAll(t, hosted.servers[0], data)
			succeed(t, "import", cluster.Addr, "--from", url, "--yes", "--copy", "--replace")
			succeed(t, "compare", url, cluster.Addr, "--ttl-tolerance", "60000")
			succeed(t, "sync", own.addr(), "--from", url, "--cutover", "--watch-source", "0", "--yes", "--replace")
			requireSameData(t, hosted, own)
			hosted.reopen()
			doAll(t, hosted.servers[0], "SELECT 5; SET outdated 1")

			back := run(t, "sync", url, "--from", own.addr(), "--cutover", "--watch-source", "0", "--yes", "--replace")
			if hidden[0] == "Server" {
				require.Contains(t, back.err, "has no run_id")
			} else {
				require.Zero(t, back.status, back)
				requireSameData(t, hosted, own)
			}
			require.Equal(t, hidden[0] == "Memory", strings.Contains(back.out, "does not report its maxmemory"))
			own.reopen()
			doAll(t, cluster, "FLUSHALL")
		})
	}
}

// Sync could not tell whether it has the whole stream.
func TestSyncWithoutOffsetsUsesScan(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	_, url, _ := service{hidden: []string{"master_replid", "master_repl_offset"}}.serve(t, source)
	source.on(source.servers[0], "ACL SETUSER mover +psync")
	require.Contains(t, run(t, "sync", target.addr(), "--from", url).out, "Copying with SCAN")
}
