package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	fixedVoters  = " --cluster-voters 3"
	synchronous  = " --cluster-durability sync"
	asynchronous = " --cluster-durability async"
	patientBus   = " --cluster-node-timeout 60000"
	eastActive   = " --cluster-region east --cluster-active-region east"
	noFailover   = " --cluster-replica-no-failover yes"

	reassign    = "fix * --fix-with-unreachable-primaries"
	restoreLost = "restore * --from DIR --slots * --missing-only"
	removeNode  = "del-node * *"
)

// crash ends nodes, and waits until the first other node, which check then asks, suspects them.
func (p *patient) crash(nodes ...int) {
	for slices.Contains(nodes, p.entry) {
		p.entry++
	}
	var ids []string
	for _, i := range nodes {
		ids = append(ids, p.id(i))
	}
	for _, i := range nodes {
		p.nodes[i].Crash()
	}
	for _, id := range ids {
		p.await(p.entry, "CLUSTER NODES", id+` \S+ \S+,fail`)
	}
}

// awaitJoin waits until some nodes have answered each other on the cluster bus.
func (p *patient) awaitJoin(nodes ...int) {
	for _, i := range nodes {
		for _, other := range nodes {
			if i != other {
				p.await(i, "CLUSTER NODES", p.id(other)+` \S+ master - 0 [1-9]\d+ \d+ connected`)
			}
		}
	}
}

// pilot lets the autopilot form a cluster with keys.
func (p *patient) pilot(count int, directives string) {
	for range count {
		p.startPiloted(strings.Fields(directives)...)
	}
	p.awaitAutopilot("idle", p.nodes...)
	p.fill()
}

// unlink keeps a replica from replicating.
func (p *patient) unlink(node int) {
	p.do(node, "CONFIG SET masterauth wrong; CLIENT KILL TYPE master")
	p.await(node, "INFO replication", "master_link_status:down")
}

// unassign makes all nodes forget the owner of a range of slots of node 0.
func (p *patient) unassign(bounds string) {
	first, last, _ := strings.Cut(bounds, " ")
	require.NoError(p.t, testserver.Unassign(first, last, p.nodes...))
}

// backUp makes a backup, and then deletes a key of slot 15495, which no restore of other slots may bring back.
func (p *patient) backUp() {
	p.route("SET", "a", "old")
	p.fillIn["DIR"] = p.t.TempDir()
	p.must("backup $0 --to " + p.fillIn["DIR"])
	p.route("DEL", "a")
}

// obstruct puts a directory in the place of a file of node 0, and returns a function that removes it.
func (p *patient) obstruct(name string) func() {
	path := filepath.Join(p.nodes[0].Dir, name)
	poll.Until(p.t, func() bool { return os.RemoveAll(path) == nil && os.MkdirAll(filepath.Join(path, "x"), 0o700) == nil })
	return func() { require.NoError(p.t, os.RemoveAll(path)) }
}

// send starts a command that does not return.
func (p *patient) send(node int, command ...string) {
	c, err := p.nodes[node].Dial()
	require.NoError(p.t, err)
	p.t.Cleanup(func() { c.Close() })
	require.NoError(p.t, c.Send(command...))
}

var adviceCases = []adviceCase{
	{"lost primary", []string{"failover $3 --force", removeNode}, func(p *patient) {
		p.form(3, 1, noFailover+" --replica-serve-stale-data no")
		p.crash(0)
		p.refused("fix $1 --fix-with-unreachable-primaries", "--force")
		p.follow("unreachable")
		p.follow("unreachable")
	}},
	{"slots taken without their keys", []string{
		"restore $0 --from * --missing-only --dry-run", "restore $0 --from * --missing-only",
		"$0 CLUSTER DISMISS retained",
	}, func(p *patient) {
		p.form(2, 0, asynchronous)
		p.do(1, "CLUSTER SETSLOT "+p.do(1, "CLUSTER KEYSLOT 3")+" NODE "+p.id(1))
		p.cure("data-retained")
		p.requireKeys()
	}},
	{"lost primary of a restarted replica", []string{"failover $3 --force", removeNode}, func(p *patient) {
		p.form(3, 1, asynchronous+" --appendonly yes --cluster-replica-validity-factor 1000")
		p.crash(3, 0)
		require.NoError(p.t, p.nodes[3].Restart())
		p.check(func(r checkResult) bool { // the command is in the advice for the primary
			return slices.ContainsFunc(r.Problems, func(found topology.Problem) bool {
				return found.Kind == "replica-awaits-primary" && strings.Contains(found.Text, "Start the primary")
			})
		})
		p.follow("unreachable")
		p.follow("unreachable")
	}},
	{"lost primary before the first sync", []string{"failover $3 --takeover", removeNode}, func(p *patient) {
		p.form(3, 1, "")
		p.backUp()
		p.unlink(3)
		p.do(3, "CLUSTER REPLICATE "+p.id(1))
		p.await(0, "CLUSTER NODES", "slave "+p.id(1))
		p.crash(1)
		require.Contains(p.t, p.advice("unreachable"), "can lose all keys")
		p.follow("unreachable")
		p.follow("unreachable")
		p.must("restore $0 --from " + p.fillIn["DIR"] + " --missing-only --yes")
	}},
	{"lost primary without a majority", []string{"failover $1 --takeover", removeNode}, func(p *patient) {
		p.form(1, 1, "")
		p.crash(0)
		p.follow("unreachable")
		p.follow("unreachable")
	}},
	{"lost primary with one replica in sync", []string{"failover $2 --force", "add-node NEW_HOST:PORT * --replica", removeNode}, func(p *patient) {
		p.form(1, 2, fixedVoters+synchronous+noFailover)
		p.unlink(1)
		p.await(1, "INFO replication", "in_sync_member:0")
		p.crash(0)
		p.follow("unreachable")
		mustDo(p.t, p.nodes[1], "CONFIG", "SET", "masterauth", "")
		p.add(1, fixedVoters+synchronous)
		p.fillIn["NEW_HOST:PORT"] = p.nodes[3].Addr
		p.follow("unreachable")
	}},
	{"lost primary with no replica in sync", []string{"failover $3 --takeover", removeNode}, func(p *patient) {
		p.form(3, 1, fixedVoters+synchronous)
		p.unlink(3)
		p.await(3, "INFO replication", "in_sync_member:0")
		p.crash(0)
		p.follow("unreachable")
		p.follow("unreachable")
	}},
	{"lost shard", []string{reassign, restoreLost, removeNode}, func(p *patient) {
		p.form(3, 0, "")
		p.backUp()
		p.crash(0)
		p.obey(p.follow("unreachable"))
		p.follow("unreachable")
		require.Empty(p.t, p.route("GET", "a"))
	}},
	{"lost only shard", []string{reassign, "restore * --from DIR", removeNode}, func(p *patient) {
		p.form(1, 0, "")
		p.add(1, "")
		p.must("add-node $1 $0")
		p.backUp()
		p.crash(0)
		p.obey(p.follow("unreachable"))
		p.follow("unreachable")
	}},
	{"lost shards and voters", []string{"voters $2 force", reassign, restoreLost, removeNode, removeNode}, func(p *patient) {
		p.form(3, 0, fixedVoters+synchronous)
		p.backUp()
		p.crash(0, 1)
		p.refused("fix $2 --fix-with-unreachable-primaries", "No majority")
		p.follow("unreachable")
		p.obey(p.follow("unreachable"))
		p.follow("unreachable")
		p.follow("unreachable")
		require.Empty(p.t, p.route("GET", "a"))
	}},
	{"lost voters", []string{"voters $0 force", removeNode, removeNode}, func(p *patient) {
		p.form(1, 2, fixedVoters)
		p.crash(1, 2)
		for range 3 {
			p.follow("unreachable")
		}
	}},
	{"lost disk with the autopilot", []string{reassign, restoreLost}, func(p *patient) {
		p.pilot(3, "--cluster-shards 3 --cluster-replicas 0 --appendonly yes"+synchronous)
		p.crash(2)
		p.fillIn["DIR"] = p.nodes[2].Dir
		p.startPiloted("--cluster-announce-human-nodename", "n-2", "--cluster-durability", "sync")
		p.awaitJoin(0, 1, 3)
		p.obey(p.follow("unreachable"))
	}},
	{"lost nodes.conf with the autopilot", []string{reassign}, func(p *patient) {
		p.pilot(3, "--cluster-shards 3 --cluster-replicas 0 --appendonly yes"+synchronous)
		p.crash(2)
		files, _ := filepath.Glob(filepath.Join(p.nodes[2].Dir, "nodes.conf*"))
		for _, name := range files {
			require.NoError(p.t, os.Remove(name))
		}
		require.NoError(p.t, p.nodes[2].Restart())
		p.awaitJoin(0, 1, 2)
		require.NotContains(p.t, p.advice("unreachable"), "loses")
		p.follow("unreachable")
	}},
	{"lost in-sync voter of a restarted primary", []string{"$0 CLUSTER ACCEPTLOSS *"}, func(p *patient) {
		p.form(2, 1, fixedVoters+synchronous+" --appendonly yes")
		p.do(0, "CONFIG SET cluster-min-in-sync-replicas 1") // Until the restart, the replica stays in the set.
		p.cutPower(2, 0)
		require.NoError(p.t, p.nodes[0].Restart())
		p.follow("durability")
		p.requireKeys()
		require.NoError(p.t, p.nodes[2].Restart())
	}},
	{"takeover while another shard waits for its replica", []string{"$1 CLUSTER ACCEPTLOSS *"}, func(p *patient) {
		p.form(3, 1, fixedVoters+synchronous+" --appendonly yes")
		p.add(1, fixedVoters+synchronous)
		p.must("add-node $4 $0 --replica --primary-id " + p.id(1))
		p.await(4, "INFO replication", "in_sync_member:1")
		p.must("voters $0 remove $4")
		p.do(1, "CONFIG SET cluster-min-in-sync-replicas 1")
		p.cutPower(4, 1)
		require.NoError(p.t, p.nodes[1].Restart())
		p.advice("durability")
		require.Contains(p.t, p.must("failover $3 --takeover"), "Other shards")
		p.follow("durability")
		p.requireKeys()
		require.NoError(p.t, p.nodes[4].Restart())
	}},
	{"only a busy replica has the keys", []string{"failover $3 --force", removeNode}, func(p *patient) {
		p.form(3, 1, noFailover+" --busy-reply-threshold 1")
		p.crash(0)
		p.send(3, "EVAL", "while true do end", "0")
		p.await(3, "DBSIZE", "BUSY")
		require.NotContains(p.t, run(p.t, p.words("check $1")...).out, "cluster fix")
		p.refused("fix $1 --fix-with-unreachable-primaries", "may have keys")
		p.do(3, "SCRIPT KILL")
		p.follow("unreachable")
		p.follow("unreachable")
	}},
	{"only a replica has the keys of unassigned slots", []string{"fix *"}, func(p *patient) {
		p.form(2, 1, patientBus)
		p.unlink(2)
		p.do(0, "FLUSHALL")
		p.unassign("0 8191")
		require.Contains(p.t, p.follow("uncovered-slots"), "is promoted")
		p.await(2, "CLUSTER NODES", "myself,master .* 0-8191\n")
	}},
	{"a replica that cannot take over has the keys", []string{"$2 SAVE", "fix *", restoreLost, removeNode}, func(p *patient) {
		p.form(2, 1, "")
		p.unlink(2)
		p.do(0, "FLUSHALL")
		p.unassign("1 8191")
		p.obey(run(p.t, p.words("fix $0 --yes")...).err)
		p.crash(2)
		p.fillIn["DIR"] = p.nodes[2].Dir
		p.obey(p.follow("uncovered-slots"))
		p.follow("unreachable")
	}},
	{"open slot and stray keys", []string{"fix *", "fix *"}, func(p *patient) {
		p.form(2, 0, patientBus)
		importing := "CLUSTER SETSLOT 15495 IMPORTING " + p.id(1)
		p.do(0, importing+"; ASKING; SET a stray")
		p.cure("open-slots")
		p.do(0, importing+"; ASKING; SET {a}2 stray; CLUSTER SETSLOT 15495 STABLE")
		_, problems, _ := strings.Cut(run(p.t, p.words("check $0 --search-multiple-owners")...).out, "[ERR]")
		p.obey(problems)
		require.NotContains(p.t, run(p.t, p.words("check $0 --search-multiple-owners --json")...).out, "stray-keys")
		require.Equal(p.t, "stray,stray", values(p.t, p.nodes[1], "a", "{a}2"))
	}},
	{"new nodes", []string{"create $0 HOST:PORT HOST:PORT", "add-node $3 HOST:PORT", "* CLUSTER VOTERS SET 3", "call * CONFIG SET cluster-durability sync", "del-node * * --drain"}, func(p *patient) {
		p.add(3, "")
		p.fillIn["HOST:PORT"] = p.nodes[1].Addr + "\n" + p.nodes[2].Addr
		p.execute(commandsIn(p.advice("uncovered-slots"))[0])
		p.fill()
		p.add(1, "--cluster-witness yes")
		p.fillIn["HOST:PORT"] = p.nodes[0].Addr
		p.execute(commandsIn(run(p.t, "check", p.nodes[3].Addr).out)[1])
		p.cure("witness-without-vote")
		p.do(0, "CONFIG SET cluster-durability async")
		p.cure("durability")
		p.obey(run(p.t, p.words("del-node $0 $2")...).err)
	}},
	{"autopilot", []string{"autopilot pause *", "autopilot resume *", "$0 CLUSTER AUTOPILOT RESUME", "scale * --replicas 1"}, func(p *patient) {
		p.pilot(3, "--cluster-shards 3 --cluster-replicas 0")
		p.execute(commandsIn(run(p.t, p.words("del-node $0 $2")...).err)[1])
		p.cure("autopilot-paused")
		p.must("autopilot pause $0")
		p.await(0, "INFO health", "RESUME")
		findings, _, _ := health.Parse(p.do(0, "INFO health"))
		p.execute(p.nodes[0].Addr + " " + findings[len(findings)-1].Command)
		p.startPiloted().startPiloted().startPiloted().awaitAutopilot("idle", p.nodes...)
		p.cure("no-replica")
	}},
	{"once", []string{"$0 CONFIG SET cluster-autopilot join"}, func(p *patient) {
		p.startPiloted("--cluster-autopilot", "once").startPiloted().startPiloted().awaitAutopilot("idle", p.nodes...)
		p.fill()
		p.cure("autopilot-join-not-recorded")
	}},
	{"replica", []string{
		"add-node NEW_HOST:PORT $0 --replica", "$1 CONFIG SET cluster-replica-no-failover no", "$0 CONFIG SET appendonly yes",
		"$0 CONFIG SET min-replicas-to-write 1", "$1 CONFIG SET masterauth PASSWORD", "$1 CLIENT KILL TYPE master", "$0 SHUTDOWN ABORT",
	}, func(p *patient) {
		p.form(1, 0, patientBus+asynchronous+" --shutdown-timeout 600")
		p.add(1, patientBus+noFailover+" --appendonly yes --replica-read-only no")
		p.fillIn = map[string]string{"NEW_HOST:PORT": p.nodes[1].Addr, "PASSWORD": ""}
		p.cure("no-replica")
		p.follow("no-automatic-failover")
		p.cure("settings-differ")
		p.do(0, "CONFIG SET min-replicas-to-write 2")
		p.await(0, "INFO replication", "min_slaves_good_slaves:1")
		p.cure("too-few-replicas")
		p.do(1, "CONFIG SET masterauth wrong")
		p.cure("replication-credentials")
		p.do(1, "FLUSHALL")
		p.do(0, "RENAME 0 {0}x; RENAME {0}x 0")
		p.cure("replica-diverged")
		p.await(1, "DBSIZE", strconv.Itoa(patientKeys))
		p.await(0, "INFO replication", "min_slaves_good_slaves:1")
		p.do(1, "CLIENT PAUSE 600000 WRITE")
		p.do(0, "SET unreplicated 1")
		p.send(0, "SHUTDOWN")
		p.cure("shutting-down")
		p.do(1, "CLIENT UNPAUSE")
	}},
	{"refused commands", []string{"$0 CLIENT UNPAUSE", "$0 CONFIG SET maxmemory BYTES", "$0 SCRIPT KILL", "$0 FUNCTION KILL", "call * CONFIG SET maxclients NUMBER"}, func(p *patient) {
		p.form(2, 0, patientBus+" --busy-reply-threshold 1")
		p.entry, p.fillIn = 1, map[string]string{"BYTES": "1gb", "NUMBER": "100"}
		p.do(0, "CLIENT PAUSE 600000 WRITE")
		p.cure("paused")
		p.do(0, "CONFIG SET maxmemory 1000")
		p.cure("out-of-memory")
		mustDo(p.t, p.nodes[0], "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('spin', function() while true do end end)")
		for _, command := range [][]string{{"EVAL", "while true do end", "0"}, {"FCALL", "spin", "0"}} {
			p.send(0, command...)
			p.await(0, "DBSIZE", "BUSY")
			p.cure("script-busy")
		}
		p.do(0, "FUNCTION FLUSH; CONFIG SET maxclients 20")
		for range 20 {
			c, err := p.nodes[0].Dial()
			require.NoError(p.t, err)
			defer c.Close()
		}
		p.cure("max-clients")
	}},
	{"compression turned off too early", []string{"$0 CONFIG SET value-compression yes"}, func(p *patient) {
		p.form(1, 0, patientBus+" --value-compression yes --maxmemory 8mb")
		for i := range 40 {
			p.do(0, "SETRANGE zeros"+strconv.Itoa(i)+" 500000 x")
		}
		p.do(0, "CONFIG SET value-compression no")
		p.cure("compression-uneven")
	}},
	{"standby region", []string{
		"add-node NEW_HOST:PORT $0 --replica --primary-id *", "$0 CLUSTER CONFIG SET cluster-shared-users yes", "$0 CLUSTER CONFIG SET cluster-shared-functions yes",
		"$3 CONFIG SET hz 20", "region * detach west", "region * attach west",
	}, func(p *patient) {
		secret := " " + strings.Join(busSecret, " ")
		p.form(1, 2, fixedVoters+eastActive+secret)
		p.add(1, fixedVoters+" --cluster-region west"+secret)
		p.fillIn["NEW_HOST:PORT"] = p.nodes[3].Addr
		p.cure("standby-missing")
		p.must("call $0 ACL SETUSER app on")
		p.cure("users-not-shared")
		_, err := p.nodes[0].Do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)")
		require.NoError(p.t, err)
		p.cure("functions-not-shared")
		for i := range 3 {
			p.do(i, "CONFIG SET hz 20")
		}
		p.cure("settings-differ")
		p.crash(3)
		p.check(func(r checkResult) bool { return len(r.Problems) == 0 && r.Regions.List[1].Reachable == 0 })
		p.await(0, "INFO health", "health_status:warning")
		p.cure("standby-unreachable")
		require.NoError(p.t, p.nodes[3].Restart())
		p.cure("region-detached")
	}},
	{"lost region", []string{"$0 CONFIG SET repl-backlog-size *", "region $3 promote west"}, func(p *patient) {
		p.form(1, 2, fixedVoters+eastActive)
		p.add(1, fixedVoters+" --cluster-region west")
		p.must("add-node $3 $0 --replica")
		p.await(3, "INFO cluster", "cluster_region_lag_ms:")
		// The write rate is sampled, and a single write may precede the first sample.
		poll.Every(time.Second, poll.Limit).Until(p.t, func() bool {
			info := p.do(0, "SET large "+strings.Repeat("x", 1<<20)+"; DEL large; INFO cluster")
			return regexp.MustCompile(`cluster_region_backlog_seconds:\d\r`).MatchString(info)
		}, "a backlog for less than 10 seconds")
		p.cure("backlog-too-small")
		p.crash(0, 1, 2)
		p.cure("active-region-lost")
	}},
	{"shared settings", []string{"$0 CLUSTER CONFIG SET min-replicas-to-write 2"}, func(p *patient) {
		p.form(1, 2, fixedVoters+patientBus+" "+strings.Join(busSecret, " "))
		p.do(0, "CLUSTER CONFIG SET min-replicas-to-write 3")
		p.await(0, "INFO replication", "min_slaves_good_slaves:2")
		p.cure("too-few-replicas")
	}},
	{"disk", []string{"$0 BGSAVE", "$0 BGREWRITEAOF", "$0 CLUSTER SAVECONFIG"}, func(p *patient) {
		p.form(1, 0, "--appendonly yes")
		for _, c := range [][3]string{
			{"dump.rdb", "BGSAVE", "rdb-save-failed"},
			{"appendonlydir/appendonly.aof.2.base.rdb", "BGREWRITEAOF", "aof-rewrite-failed"},
			{"nodes.conf", "CLUSTER SAVECONFIG", "nodes-conf-save-failed"},
		} {
			free := p.obstruct(c[0])
			_, _ = p.nodes[0].Do(strings.Fields(c[1])...) // It fails now, or in the background.
			advice := p.advice(c[2])
			free()
			p.obey(advice)
			p.check(func(r checkResult) bool { return len(r.Problems) == 0 })
		}
	}},
}

// cutPower is crash for machines that restart, which voids the proofs with their boot IDs.
func (p *patient) cutPower(nodes ...int) {
	p.crash(nodes...)
	for _, i := range nodes {
		require.NoError(p.t, os.RemoveAll(filepath.Join(p.nodes[i].Dir, "nodes.conf.proof")))
	}
}
