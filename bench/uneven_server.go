//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"

	"clusternode/internal/testing/appgen"
	"clusternode/internal/testing/testserver"
)

// appServer is a server that is deployed as an application requires.
type appServer struct {
	nodes   []*testserver.Server // the primary, which is measured, then its replica and a voter, if any
	addr    string               // where the application connects
	tenants bool
}

// start starts the processes. The caller must call stop even if start fails.
func (s *appServer) start(ct contender, app appgen.App, cpus placement) error {
	args := []string{"--maxmemory", strconv.Itoa(app.MaxMemory), "--maxmemory-policy", app.Policy}
	if app.AOF {
		args = append(args, "--appendonly", "yes")
	}
	ct.cpus = cpus
	if app.Tenants && ct.clusternode {
		return s.startTenants(ct, app, args)
	}
	nodes := 1
	if app.Replica {
		nodes = 2
	}
	if app.Tenants {
		args = append(args, syncAtOnce...)
	}
	for range nodes {
		node, err := ct.launch(testserver.Options{Args: args})
		if err != nil {
			return err
		}
		s.nodes = append(s.nodes, node)
	}
	s.addr = s.nodes[0].Addr
	if !app.Replica {
		return nil
	}
	// After the default repl-diskless-sync-delay, the full synchronization starts when the data has grown.
	return (&running{Server: s.nodes[1]}).follows(&running{Server: s.nodes[0]})
}

// syncAtOnce makes a replica synchronize before the load begins. A cluster takes a varying time to form, so a delayed
// synchronization would not meet the same data as on the peers.
var syncAtOnce = []string{"--repl-diskless-sync-delay", "0"}

func (s *appServer) startTenants(ct contender, app appgen.App, args []string) error {
	const defaultNodeTimeout = "15000"
	shard, err := startTenantShard(ct, append(append(args, syncAtOnce...), "--cluster-node-timeout", defaultNodeTimeout)...)
	s.nodes = shard.nodes
	if err != nil {
		return err
	}
	s.addr = shard.proxies[0]
	s.tenants = true
	for i := range app.Databases {
		if err := shard.add(appTenant(i), "maxmemory-policy", app.Policy); err != nil {
			return err
		}
		if err := awaitReply(s.addr, appTenant(i), "DEL", "ready"); err != nil {
			return err
		}
	}
	return nil
}

func appTenant(i int) string { return "app" + strconv.Itoa(i) }

func (s *appServer) login(database int) [2]string {
	if s.tenants {
		return [2]string{"AUTH", passwordOf(appTenant(database))}
	}
	return [2]string{"SELECT", strconv.Itoa(database)}
}

func (s *appServer) info(node int) (string, error) {
	if s.tenants {
		v, err := doAs(s.nodes[node].Addr, tenantAdmin, "INFO")
		return v.Str, err
	}
	v, err := (&running{Server: s.nodes[node]}).do("INFO")
	return v.Str, err
}

// replicationFault describes a replica that is disconnected or had to start over, given the primary's INFO.
func (s *appServer) replicationFault(primary string) (string, error) {
	if len(s.nodes) == 1 {
		return "", nil
	}
	if n := infoInt(primary, "sync_full:"); n > 1 {
		return fmt.Sprintf("the replica needed %d full synchronizations", n), nil
	}
	replica, err := s.info(1)
	if err != nil || strings.Contains(replica, "master_link_status:up") {
		return "", err
	}
	return "the replica is not synchronized", nil
}

func (s *appServer) stop() {
	for _, node := range s.nodes {
		forks, _ := children(node.PID()) // the node may have crashed
		for _, pid := range forks {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the child may have ended
		}
		node.Kill()
	}
}
