package local

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/redislog"
	"clusternode/resp"
	"clusternode/server"
)

// The deployment of local --sentinel.
const (
	localPrimaryName = "mymaster"
	localSentinels   = 3
	localQuorum      = 2
)

// formSentinel waits for the replicas, starts the sentinels, and returns when each of them could lead a failover.
func (c *localCluster) formSentinel(stderr io.Writer) error {
	if err := c.awaitReplicas(); err != nil {
		return err
	}
	files, err := c.writeSentinelFiles()
	if err != nil {
		return err
	}
	for i, file := range files {
		if err := c.openSentinel(file, stderr); err != nil {
			return fmt.Errorf("sentinel on port %d: %w", c.o.sentinelPort+i, err)
		}
	}
	for _, s := range c.nodes[c.o.nodes():] { // All of them listen now, so none warns of a refused connection.
		s.Start()
	}
	for i := range files {
		if err := c.awaitQuorum(c.o.sentinelPort + i); err != nil {
			return err
		}
	}
	return nil
}

// awaitReplicas waits until all replicas are synchronized, so that the sentinels find them with their first INFO.
func (c *localCluster) awaitReplicas() error {
	for i := range c.o.nodes() {
		cl, err := c.o.dial(i)
		if err != nil {
			return err
		}
		defer cl.Close()
		if i == 0 {
			// After a failover it is a replica, which may be loading the data of its primary.
			if err := await("the first node did not load its data", c.o.probeSentinelCommands); err != nil {
				return err
			}
		}
		err = awaitText(cl, "a replica did not reach its primary", func(info string) bool {
			return strings.Contains(info, "master_link_status:up") || strings.Count(info, "state=online") == c.o.replicas
		}, "INFO", "replication")
		if err != nil {
			return err
		}
	}
	return nil
}

// probeSentinelCommands checks that the nodes accept the commands of a sentinel. Otherwise a missing permission or a
// renamed command would show only when a failover fails. The second transaction is never executed.
func (o *localOptions) probeSentinelCommands() error {
	cl, err := client.Dial(context.Background(), net.JoinHostPort(o.host, strconv.Itoa(o.port)), o.access())
	if err != nil {
		return err
	}
	defer cl.Close()
	for _, probe := range []string{
		"MULTI", "EXEC", "MULTI", "PING", "SLAVEOF NO ONE", "CONFIG REWRITE", "CLIENT KILL TYPE normal",
		"PUBLISH __sentinel__:hello x", "SUBSCRIBE __sentinel__:hello",
	} {
		if _, err := cl.Do(strings.Fields(probe)...); err != nil {
			return fmt.Errorf("the sentinels need the command %s: %w", probe, err)
		}
	}
	return nil
}

// openSentinel creates a sentinel that listens but has not started.
func (c *localCluster) openSentinel(file string, stderr io.Writer) error {
	cfg := config.New()
	if _, err := cfg.Load([]string{file, "--sentinel"}, strings.NewReader("")); err != nil {
		return err
	}
	s, err := server.New(server.Options{Config: cfg, Log: redislog.FromSettings(cfg, stderr, filepath.Base(filepath.Dir(file)))})
	if err != nil {
		return err
	}
	c.nodes = append(c.nodes, s)
	return nil
}

// awaitQuorum waits until a sentinel is connected to the primary, all replicas and the other sentinels.
func (c *localCluster) awaitQuorum(port int) error {
	access := c.o.access()
	access.User = "" // The nodes' users do not exist on a sentinel.
	cl, err := client.Dial(context.Background(), net.JoinHostPort(c.o.host, strconv.Itoa(port)), access)
	if err != nil {
		return fmt.Errorf("sentinel on port %d: %w", port, err)
	}
	defer cl.Close()
	deadline := time.Now().Add(formTimeout)
	for _, want := range []struct {
		count   int
		command []string
	}{
		{1, []string{"SENTINEL", "MASTERS"}},
		{c.o.replicas, []string{"SENTINEL", "REPLICAS", localPrimaryName}},
		{localSentinels - 1, []string{"SENTINEL", "SENTINELS", localPrimaryName}},
	} {
		for ; ; time.Sleep(10 * time.Millisecond) {
			reply, err := cl.Do(want.command...)
			if err != nil {
				return fmt.Errorf("sentinel on port %d: %w", port, err)
			}
			if len(slices.DeleteFunc(slices.Clone(reply.Elems), notConnected)) >= want.count {
				break
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("the quorum did not form within %s; %s on port %d returned:\n%s", formTimeout, strings.Join(want.command, " "), port, reply)
			}
		}
	}
	return nil
}

// notConnected reports whether a sentinel's entry for an instance shows a fault, or that it has not replied yet.
func notConnected(instance resp.Value) bool {
	fields := client.FieldTexts(instance)
	return strings.Contains(fields["flags"], ",") || fields["runid"] == "" || cmp.Or(fields["master-link-status"], "ok") != "ok"
}

// describeSentinel tells the user what runs and what to try.
func (c *localCluster) describeSentinel(w io.Writer, took time.Duration) {
	var replicas, sentinels []string
	primary := c.primary.port - c.o.port
	for i := range c.nodes {
		if i >= c.o.nodes() {
			sentinels = append(sentinels, c.o.address(i))
		} else if i != primary {
			replicas = append(replicas, c.o.address(i))
		}
	}
	fmt.Fprintf(w, "A Sentinel deployment named %s is ready, with quorum %d (%d ms):\n", localPrimaryName, localQuorum, took.Milliseconds())
	fmt.Fprintf(w, "  primary    %s\n  replicas   %s\n  sentinels  %s\n\n", c.o.address(primary), strings.Join(replicas, " "), strings.Join(sentinels, " "))
	node, sentinel := c.o.clientCommand(c.primary.port, c.o.user), c.o.clientCommand(c.o.sentinelPort, "")
	fmt.Fprintf(w, "Try:  %s set greeting hello\n      %s shutdown\n      %s sentinel get-master-addr-by-name %s\n\n", node, node, sentinel, localPrimaryName)
	c.describeStop(w)
}

// replicaOf returns the directive that makes a node replicate the primary, if it is one of its replicas.
func (c *localCluster) replicaOf(port int) []string {
	if !c.o.sentinel || port == c.primary.port {
		return nil
	}
	return []string{"--replicaof", c.o.host, strconv.Itoa(c.primary.port)}
}
