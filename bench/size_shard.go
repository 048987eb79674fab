//go:build linux

package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const sizeValue = "0123456789abcdef"

// sizeShard gives a shard a replica, restarts both nodes and splits it, with 5 and 50 times the value of -keys.
func (c *config) sizeShard() error {
	for _, keys := range []uint64{5 * c.keys, 50 * c.keys} {
		r := &sizeRun{report: c.report, ours: c.contenders[0], section: fmt.Sprintf("size-shard: %d keys", keys)}
		if !c.only.MatchString(r.section) {
			continue
		}
		if err := r.shard(keys); err != nil {
			return err
		}
	}
	return nil
}

func (r *sizeRun) shard(keys uint64) error {
	var nodes []*testserver.Server
	for range 3 {
		node, err := r.ours.launch(testserver.Options{Ready: longest, Args: []string{
			"--cluster-enabled", "yes", "--cluster-voters", "3", "--appendonly", "yes", "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "256mb",
		}})
		if err != nil {
			return err
		}
		defer node.Kill()
		nodes = append(nodes, node)
	}
	first, second, added := nodes[0], nodes[1], nodes[2]
	if err := testserver.Form(testserver.Shards(1), nodes...); err != nil {
		return err
	}
	if err := r.step("fill", func() error { return (&running{Server: first}).fillWith(keys, sizeValue) }); err != nil {
		return err
	}
	r.writer = startWriter(nodes, keys, 100)
	defer r.writer.end()
	restart := func(node, other *testserver.Server) func() error {
		return func() error { return errors.Join(node.Stop(longest), node.Restart(), awaitCaughtUp(node, other)) }
	}
	steps := []struct {
		name string
		run  func() error
	}{
		{"add a replica", func() error {
			return errors.Join(testserver.StartReplication(second, first), awaitCaughtUp(second, first))
		}},
		{"restart the replica", restart(second, first)},
		{"restart the primary", restart(first, second)},
		{"move half of the slots", func() error {
			return r.tool("reshard", added.Addr, "--from", "all", "--to", added.Addr, "--slots", "8192", "--yes")
		}},
	}
	for _, s := range steps {
		peaks := [2]*peak{watchPeak(first.PID()), watchPeak(second.PID())}
		err := r.step(s.name, s.run)
		r.add(s.name+": peak resident", "MiB", float64(max(peaks[0].end(), peaks[1].end()))/mib)
		if err != nil {
			return err
		}
	}
	return awaitKeys(int64(keys)+1, nodes)
}

// awaitCaughtUp waits until one of two nodes replicates the other, and lags by less than a megabyte.
func awaitCaughtUp(a, b *testserver.Server) error {
	for range poll.Every(20*time.Millisecond, longest) {
		for _, pair := range [][2]*testserver.Server{{a, b}, {b, a}} {
			primary, errPrimary := pair[0].Do("INFO", "replication")
			replica, errReplica := pair[1].Do("INFO", "replication")
			if err := errors.Join(errPrimary, errReplica); err != nil {
				return err
			}
			lag := infoInt(primary.Str, "master_repl_offset:") - infoInt(replica.Str, "slave_repl_offset:")
			if strings.Contains(replica.Str, "master_link_status:up") && lag < mib {
				return nil
			}
		}
	}
	return fmt.Errorf("the replica did not catch up in %s", longest)
}

// awaitKeys waits until the primaries have a number of keys in total. A source deletes migrated keys in the background.
func awaitKeys(want int64, nodes []*testserver.Server) error {
	var got int64
	for range poll.Every(100*time.Millisecond, time.Minute) {
		got = 0
		for _, node := range nodes {
			info, err := node.Do("INFO", "replication")
			if err != nil {
				return err
			}
			if strings.Contains(info.Str, "role:master") {
				size, err := node.Do("DBSIZE")
				if err != nil {
					return err
				}
				got += infoInt(size.Str, "")
			}
		}
		if got == want {
			return nil
		}
	}
	return fmt.Errorf("the primaries have %d keys instead of %d", got, want)
}
