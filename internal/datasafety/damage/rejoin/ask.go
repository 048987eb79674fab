package rejoin

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
	"clusternode/internal/netx/netaddr"
	"clusternode/resp"
)

// askTimeout bounds a lookup, and the questions to one member.
const askTimeout = 3 * time.Second

// answer is what one member knows.
type answer struct {
	id      string
	nodes   []topology.Line
	shards  [][]string // the IDs of each shard's nodes, including a failed primary that was replaced
	voters  []string
	serving bool // it has loaded its data, has its lease, and does not wait for another copy
}

// askAll asks the seeds, and then the voters and primaries that they name. refusal is the error reply of one of them.
func (w *waiter) askAll(ctx context.Context) (answers []answer, refusal string) {
	asked := map[string]bool{}
	var mu sync.Mutex // guards the results
	ask := func(addresses []string) {
		var all sync.WaitGroup
		for _, addr := range addresses {
			if asked[addr] {
				continue
			}
			asked[addr] = true
			all.Go(func() {
				a, err := w.ask(ctx, addr)
				mu.Lock()
				defer mu.Unlock()
				if reply := client.ErrorReply(err); reply != "" {
					refusal = max(refusal, reply) // the same one in each round
				} else if err == nil {
					answers = append(answers, a)
				}
			})
		}
		all.Wait()
	}
	ask(w.seedAddresses(ctx))
	var more []string
	for _, a := range answers {
		for _, n := range a.nodes {
			if works(&n) && n.Host != "" && (slices.Contains(a.voters, n.ID) || !n.Slots.Empty()) {
				more = append(more, address(&n))
			}
		}
	}
	ask(more)
	slices.SortFunc(answers, func(a, b answer) int { return strings.Compare(a.id, b.id) })
	return slices.CompactFunc(answers, func(a, b answer) bool { return a.id == b.id }), refusal
}

func address(n *topology.Line) string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

func (w *waiter) seedAddresses(ctx context.Context) (addresses []string) {
	for text := range strings.FieldsSeq(w.Config.String("cluster-seeds")) {
		seed, err := netaddr.ParseNode(text)
		if err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		hosts, _ := net.DefaultResolver.LookupHost(ctx, seed.Host) // the other seeds may do
		cancel()
		for _, host := range hosts {
			addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(seed.Port)))
		}
	}
	return addresses
}

// ask logs in to a member as a replica would.
func (w *waiter) ask(ctx context.Context, addr string) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	secure := w.Config.Bool(netx.TLSSwitch(w.Config))
	socket, err := w.tls.Dialer(askTimeout, secure, nil).Dial(ctx, addr)
	if err != nil {
		return answer{}, err
	}
	defer socket.Close()
	conn := netx.NewConn(socket)
	do := func(command ...string) (reply resp.Value) {
		if err != nil {
			return reply
		}
		if reply, err = conn.Exchange(ctx, netx.AppendCommand(nil, command...)); reply.IsError() {
			err = &client.ReplyError{Addr: addr, Text: reply.Str}
		}
		return reply
	}
	if login := netx.NodeLogin(w.Config); login.Password != "" {
		do(login.Auth()...)
	}
	nodes, shards, voters := do("CLUSTER", "NODES"), do("CLUSTER", "SHARDS"), do("CLUSTER", "VOTERS")
	info := do("CLUSTER", "INFO").Str + do("INFO", "health", "cluster").Str
	if err != nil {
		return answer{}, err
	}
	a, err := parseAnswer(nodes.Str, info, shards, voters)
	a.nodes = topology.WithNodeAddresses(a.nodes, info, secure)
	return a, err
}

func parseAnswer(nodes, info string, shards, voters resp.Value) (a answer, err error) {
	if a.nodes, err = topology.ParseNodes(nodes); err != nil {
		return a, err
	}
	at := slices.IndexFunc(a.nodes, func(n topology.Line) bool { return n.Has("myself") })
	if at < 0 {
		return a, errors.New("CLUSTER NODES has no line for the node itself")
	}
	a.id, a.voters = a.nodes[at].ID, client.ElementTexts(client.Field(voters, "voters"))
	for _, shard := range shards.Elems {
		var ids []string
		for _, n := range client.Field(shard, "nodes").Elems {
			ids = append(ids, client.FieldOf(n, "id"))
		}
		a.shards = append(a.shards, ids)
	}
	starting := client.InfoField(info, "problem_loading") + client.InfoField(info, "problem_restart_recovery")
	a.serving = client.InfoField(info, "cluster_state") == "ok" && starting == ""
	return a, nil
}
