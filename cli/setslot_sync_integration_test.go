//go:build integration && !race

package cli

import (
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// openSyncSlot forms a synchronous cluster in which slot 3300 of the keys {b}... migrates from node 0 to node 1.
// Node 3 is the replica of node 0.
func openSyncSlot(t *testing.T) *patient {
	p := newPatient(t)
	p.form(3, 1, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0")
	p.do(0, "MSET {b}1 one {b}2 two; PEXPIREAT {b}1 4102444800000")
	p.do(1, "CLUSTER SETSLOT 3300 IMPORTING "+p.id(0))
	p.do(0, "CLUSTER SETSLOT 3300 MIGRATING "+p.id(1))
	return p
}

// keysIn3300 counts a node's keys in the open slot.
func (p *patient) keysIn3300(node int) string { return p.do(node, "CLUSTER COUNTKEYSINSLOT 3300") }

// heldMigrate is a MIGRATE whose RESTORE-ASKING has not reached the target yet.
type heldMigrate struct {
	target  net.Conn
	restore []byte
	reply   chan error
}

// holdMigrate sends MIGRATE of one short key from node 0 to node 1, through a relay that passes only its SELECT.
func (p *patient) holdMigrate(key, timeout string) *heldMigrate {
	t := p.t
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer relay.Close()
	h := &heldMigrate{reply: make(chan error, 1)}
	go func() {
		port := strconv.Itoa(relay.Addr().(*net.TCPAddr).Port)
		_, err := p.nodes[0].Do("MIGRATE", "127.0.0.1", port, key, "0", timeout)
		h.reply <- err
	}()
	source, err := relay.Accept()
	require.NoError(t, err)
	h.target, err = net.Dial("tcp", p.nodes[1].Addr)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = source.Close(), h.target.Close() })

	receive := func(end string) (data []byte) {
		for buf := make([]byte, 1); !strings.HasSuffix(string(data), end); data = append(data, buf[0]) {
			_, err := source.Read(buf)
			require.NoError(t, err)
		}
		return data
	}
	require.Equal(t, "+OK\r\n", h.exchange(receive("SELECT\r\n$1\r\n0\r\n")))
	_, err = io.WriteString(source, "+OK\r\n")
	require.NoError(t, err)
	h.restore = receive("ABSTTL\r\n")
	return h
}

// exchange returns the start of the target's reply, or "" if it closes the connection.
func (h *heldMigrate) exchange(command []byte) string {
	_, _ = h.target.Write(command) // the read fails too
	reply := make([]byte, len("+OK\r\n"))
	n, _ := io.ReadFull(h.target, reply)
	return string(reply[:n])
}

func TestInterruptedMigrateRevivesNoKey(t *testing.T) {
	interruptions := map[string]func(*patient, *heldMigrate) (source int){
		"timeout": func(p *patient, h *heldMigrate) int {
			require.ErrorContains(p.t, <-h.reply, "IOERR")
			return 0
		},
		"failover": func(p *patient, _ *heldMigrate) int {
			p.do(3, "CLUSTER FAILOVER")
			p.await(3, "INFO replication", "role:master")
			return 3
		},
	}
	for name, interrupt := range interruptions {
		for _, late := range []bool{false, true} {
			t.Run(name+"/late="+strconv.FormatBool(late), func(t *testing.T) {
				p := openSyncSlot(t)
				h := p.holdMigrate("{b}1", map[string]string{"timeout": "1000", "failover": "60000"}[name])
				if !late {
					require.Equal(t, "+OK\r\n", h.exchange(h.restore))
					require.Equal(t, "1", p.keysIn3300(1))
				}
				source := interrupt(p, h)
				require.Equal(t, "1", p.do(source, "DEL {b}1"))
				if late {
					require.Empty(t, h.exchange(h.restore))
				}
				p.rejects(source, "GET {b}1", "ASK 3300")
				require.Equal(t, "0", p.keysIn3300(1))
			})
		}
	}
}

// The source has lost a field that the target has not removed yet.
func TestCopyOfAHashWithExpiringFieldsIsDeleted(t *testing.T) {
	p := openSyncSlot(t)
	p.do(0, "CLUSTER SETSLOT 3300 STABLE; HSET {b}h user alice; CLUSTER SETSLOT 3300 MIGRATING "+p.id(1))
	p.do(1, "ASKING; HSET {b}h user alice token x; ASKING; HEXPIRE {b}h 3600 FIELDS 1 token")
	require.ErrorContains(t, <-p.holdMigrate("{b}1", "200").reply, "IOERR")
	require.Equal(t, "1", p.do(0, "DEL {b}h"))
	require.Equal(t, "0", p.keysIn3300(1))
}

// The user that Redis documents for replication cannot run an atomic migration.
func TestFirstSlotMigratesKeyByKeyWithARestrictedMasteruser(t *testing.T) {
	p := newPatient(t)
	p.form(1, 1, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0")
	p.add(2, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0")
	require.NoError(t, testserver.Join(p.nodes[:2], p.nodes[2]))
	require.NoError(t, testserver.Join(p.nodes[:3], p.nodes[3]))
	require.NoError(t, testserver.Replicate(p.nodes[3], p.nodes[2]))
	p.await(2, "INFO replication", `in_sync_replicas:1`)
	p.await(0, "CLUSTER NODES", "slave "+p.id(2))
	p.do(2, "ACL SETUSER repl on >secret +psync +replconf +ping; CLUSTER SETSLOT 3300 IMPORTING "+p.id(0))
	p.do(0, "SET {b}1 one; CONFIG SET masteruser repl masterauth secret; CLUSTER SETSLOT 3300 MIGRATING "+p.id(2))
	require.Contains(t, p.do(0, "CLUSTER NODES"), "[3300->-")
	p.do(0, "MIGRATE 127.0.0.1 "+strconv.Itoa(p.nodes[2].Port)+" {b}1 0 60000")
	require.Equal(t, "one", p.do(2, "ASKING; GET {b}1"))
}

func TestUnsettledSlotKeepsADifferentCopy(t *testing.T) {
	p := openSyncSlot(t)
	long := "{b}" + strings.Repeat("x", 100_000)
	p.do(1, "ASKING; SET {b}2 newer")
	p.do(0, "CLUSTER SETSLOT 3300 STABLE; HSET "+long+" a 1 b 2; CLUSTER SETSLOT 3300 MIGRATING "+p.id(1))
	p.do(1, "ASKING; HSET "+long+" b 2 a 1")
	require.ErrorContains(t, <-p.holdMigrate("{b}1", "200").reply, "IOERR")
	p.do(0, "SET {b}1 settled")
	require.Equal(t, "1", p.keysIn3300(1))
	require.Equal(t, "newer", p.do(1, "ASKING; GET {b}2"))
}

func TestUnsettledSlotServesReadsWithoutItsTarget(t *testing.T) {
	p := openSyncSlot(t)
	h := p.holdMigrate("{b}1", "1000")
	require.Equal(t, "+OK\r\n", h.exchange(h.restore))
	p.do(1, "SAVE")
	require.NoError(t, p.nodes[1].Halt())
	require.ErrorContains(t, <-h.reply, "IOERR")
	require.Equal(t, "one", p.do(0, "GET {b}1"))
	p.rejects(0, "DEL {b}1", "TRYAGAIN A MIGRATE of this slot was interrupted")
	require.Equal(t, "1", p.do(0, "EVAL return(redis.call('incr',KEYS[1])) 1 {f}other"))
}

func TestSetSlotNodeInAnyOrder(t *testing.T) {
	for first, name := range []string{"source", "target", "third"} {
		t.Run(name, func(t *testing.T) {
			p := openSyncSlot(t)
			assign := "CLUSTER SETSLOT 3300 NODE " + p.id(1)
			p.rejects(first, assign, "keys for this hash slot")
			require.Equal(t, "one", p.do(0, "GET {b}1"))

			_, port, _ := net.SplitHostPort(p.nodes[1].Addr)
			_, err := p.nodes[0].Do("MIGRATE", "127.0.0.1", port, "", "0", "5000", "KEYS", "{b}1", "{b}2")
			require.NoError(t, err)
			for _, command := range []string{assign, "CLUSTER SETSLOT 3301 NODE " + p.id(1)} { // that one is not open
				for i := range 3 {
					p.do((first+i)%3, command)
				}
			}
			require.Equal(t, "4102444800000", p.do(1, "PEXPIRETIME {b}1"))
			p.rejects(0, "GET {b}1", "MOVED 3300")
			require.Contains(t, p.do(1, "CLUSTER NODES"), " 3300-3301 ")
			p.awaitNoProblems()
		})
	}
}

// A client of cluster-listener names the target by an address that does not exist for the source.
func TestMigrateToAnAnnouncedAddress(t *testing.T) {
	p := newPatient(t)
	var listeners []string
	for i := range 2 {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		listeners = append(listeners, "127.0.0.1:"+strconv.Itoa(port))
		p.start(1, "--cluster-listener", strconv.Itoa(port), "announce", "127.0.0.1:"+strconv.Itoa(i+1))
	}
	require.NoError(t, testserver.Form(testserver.Shards(2), p.nodes...))
	p.route("MSET", "{b}1", "one", "{b}2", "two")
	p.do(1, "CLUSTER SETSLOT 3300 IMPORTING "+p.id(0))
	p.do(0, "CLUSTER SETSLOT 3300 MIGRATING "+p.id(1))
	poll.Until(t, func() bool {
		nodes, _ := testserver.Do(listeners[0], "CLUSTER", "NODES")
		return strings.Contains(nodes.Str, "127.0.0.1:2@")
	}, "the target's announcement")
	for key, host := range map[string]string{"{b}1": "127.0.0.1", "{b}2": "localhost"} {
		_, err := testserver.Do(listeners[0], "MIGRATE", host, "2", key, "0", "5000")
		require.NoError(t, err)
	}
	require.Equal(t, "2", p.keysIn3300(1))
}

// This is how scripts take a cluster apart. The replica's primary is gone by its turn.
func TestResetOfEveryNodeInSyncMode(t *testing.T) {
	p := newPatient(t)
	p.form(1, 1, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0")
	p.do(0, "FLUSHALL; CLUSTER RESET HARD")
	p.do(1, "CLUSTER RESET HARD")
	require.Contains(t, p.do(1, "CLUSTER INFO"), "cluster_known_nodes:1\r")
}

// Without a majority, the primary can neither release its replica nor remove it from the in-sync set.
func TestResetOfAReplicaBeforeItsPrimaryWithoutAMajority(t *testing.T) {
	for _, reset := range []string{"CLUSTER RESET HARD", "MULTI; CLUSTER RESET HARD; EXEC"} {
		t.Run(reset, func(t *testing.T) {
			p := newPatient(t)
			p.form(3, 1, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0")
			p.do(0, "SET {b} 1")
			p.do(1, "FLUSHALL; "+reset)
			p.do(2, "FLUSHALL; "+reset)
			p.do(3, reset)
			p.do(0, "FLUSHALL; "+reset)
			for i := range p.nodes {
				require.Contains(t, p.do(i, "CLUSTER INFO"), "cluster_known_nodes:1\r", "node %d", i)
			}
		})
	}
}
