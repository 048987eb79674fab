package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
)

var callSubcommand = subcommand{
	name: "call", args: "HOST:PORT COMMAND [ARGUMENT ...]", least: 2, most: -1,
	summary: "Run a command on every node",
	description: `Runs a command on every node, or only on primaries or replicas, and prints
each reply. A command with a key succeeds only on the primary that owns the
key's slot; the other nodes reply with MOVED.

Put options before the command, or use their --cluster- spelling. Without an
address, a command that contains an option of call is refused, unless -- stands
before the command. The exit status is 1 if a node is unreachable or replies
with an error. --only-primaries skips a failed node without slots.`,
	example: "clusternode cluster call 127.0.0.1:7000 CONFIG SET maxmemory 1gb",
	options: []string{"only-primaries", "only-replicas", "one-node"},
	run:     runCall,

	split: splitCall,
}

type callReply struct {
	Address string `json:"address"`
	Reply   any    `json:"reply,omitempty"`
	Error   string `json:"error,omitempty"`
}

func runCall(s *session) (any, error) {
	if s.o.onlyPrimaries && s.o.onlyReplicas {
		return nil, topology.Usagef("--only-primaries and --only-replicas are mutually exclusive")
	}
	if s.o.oneNode && (s.o.onlyPrimaries || s.o.onlyReplicas || s.o.loaded.choseAddress()) {
		return nil, topology.Usagef("--one-node needs the node's address, and excludes --only-primaries and --only-replicas")
	}
	v, err := s.Look(s.args[0])
	if err != nil {
		return nil, err
	}
	defer v.Close()
	nodes := v.Filter(func(n *topology.Node) bool {
		// A primary that was replaced in a failover keeps its flag until it returns as a replica.
		noPrimary := n.Replica() || n.Witness || n.Conn == nil && n.Has("fail") && n.Slots.Empty()
		return !(s.o.onlyPrimaries && noPrimary || s.o.onlyReplicas && !n.Replica())
	})
	if s.o.oneNode {
		n, err := s.Find(v, s.args[0])
		if err != nil {
			return nil, err
		}
		nodes = []*topology.Node{n}
	}
	results := make([]callReply, len(nodes))
	replies := make([]resp.Value, len(nodes))
	at := map[*topology.Node]int{}
	for i, n := range nodes {
		at[n] = i
	}
	defer context.AfterFunc(s.Ctx, v.Close)()
	_ = v.Each(nodes, func(n *topology.Node) error { // errors stand in the results
		i, err := at[n], n.Err
		if err == nil {
			replies[i], err = n.Conn.DoOnce(s.args[1:])
			if replies[i].IsError() { // The advice of explain is about our own commands.
				err = &client.ReplyError{Addr: n.Addr, Text: replies[i].Str}
			} else if err != nil && s.Ctx.Err() != nil {
				err = errors.New("interrupted while waiting for the reply of " + n.Addr)
			}
		}
		results[i] = callReply{Address: n.Addr, Reply: plain(replies[i])}
		if err != nil {
			results[i] = callReply{Address: n.Addr, Error: err.Error()}
		}
		return nil
	})
	failed := 0
	for i, r := range results {
		if r.Error != "" {
			failed++
			s.out.problem(r.Error)
			continue
		}
		s.out.verbatim(r.Address + ": " + readable(replies[i], ""))
	}
	if failed > 0 {
		return results, fmt.Errorf("the command failed on %s%s", errtext.Count(failed, "node"), callAdvice(replies))
	}
	return results, nil
}

// callAdvice explains the errors that come from sending a command to nodes that cannot run it.
func callAdvice(replies []resp.Value) string {
	for _, v := range replies {
		switch {
		case !v.IsError():
		case strings.HasPrefix(v.Str, "MOVED "):
			return ". MOVED is expected for a command with a key, because only the primary that owns the key's slot runs it. Use a cluster client such as redis-cli -c for these commands"
		case strings.HasPrefix(v.Str, "READONLY "):
			return ". Replicas reject writes: put --only-primaries before the command to skip them"
		}
	}
	return ""
}

// plain is a reply as JSON has it.
func plain(v resp.Value) any {
	switch {
	case v.Null:
		return nil
	case v.Type == '*' || v.Type == '%' || v.Type == '~':
		list := []any{}
		for _, e := range v.Elems {
			list = append(list, plain(e))
		}
		return list
	}
	return v.Str
}

// readable prints a reply for people; elements of arrays are numbered, one a line.
func readable(v resp.Value, indent string) string {
	switch {
	case v.Null:
		return "(nil)"
	case v.Type == '*' && len(v.Elems) == 0:
		return "(empty array)"
	case v.Type == '*':
		var b strings.Builder
		for i, e := range v.Elems {
			fmt.Fprintf(&b, "\n%s  %d) %s", indent, i+1, readable(e, indent+"  "))
		}
		return b.String()
	}
	return strings.TrimRight(strings.ReplaceAll(v.Str, "\r\n", "\n"), "\n")
}
