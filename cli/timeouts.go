package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var setTimeoutSubcommand = subcommand{
	name: "set-timeout", args: "HOST:PORT MILLISECONDS", least: 2, most: 2,
	summary: "Set cluster-node-timeout on every node",
	description: `Sets cluster-node-timeout, the time after which an unresponsive node is
considered failing, on every node, and saves it with CONFIG REWRITE. A node
without a configuration file keeps the value until it restarts. If the
directive is shared, it changes the shared value instead.`,
	example: "clusternode cluster set-timeout 127.0.0.1:7000 5000",
	run:     runSetTimeout,
}

// leastTimeout is what redis-cli accepts, too: below, a busy node looks dead.
const leastTimeout = 100

func runSetTimeout(s *session) (any, error) {
	ms, ok := parseMilliseconds(s.args[1])
	if !ok || ms < leastTimeout {
		return nil, topology.Usagef("invalid timeout %q: must be an integer of at least %d milliseconds, or a duration such as 5s", s.args[1], leastTimeout)
	}
	v, err := s.Look(s.args[0])
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var errs []error
	for _, n := range v.Nodes {
		if n.Err == nil {
			_, n.Err = n.Conn.Do("CONFIG", "SET", "cluster-node-timeout", strconv.Itoa(ms))
		}
		if strings.Contains(client.ErrorReply(n.Err), "use CLUSTER CONFIG SET") {
			if _, err := n.Conn.Do("CLUSTER", "CONFIG", "SET", "cluster-node-timeout", strconv.Itoa(ms)); err != nil {
				return nil, err
			}
			s.out.okf("Set the shared cluster-node-timeout to %d ms.", ms)
			return nil, nil
		}
		if n.Err != nil {
			errs = append(errs, n.Err)
			continue
		}
		if _, err := n.Conn.Do("CONFIG", "REWRITE"); err != nil {
			s.out.sayf("%s: the timeout is set only until the node restarts, because CONFIG REWRITE failed (%v)", n.Addr, err)
		}
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("the timeout was not set on every node: %w", errors.Join(errs...))
	}
	s.out.okf("Set cluster-node-timeout to %d ms on %s.", ms, errtext.Count(len(v.Nodes), "node"))
	return nil, nil
}
