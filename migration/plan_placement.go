package migration

import "fmt"

// Placement says what each node of a new cluster becomes. Nodes are indices into the list that was planned for.
type Placement struct {
	Primaries []int
	Replicas  [][]int // of each primary
}

// MinPrimaries is how many a cluster with voting primaries has at least: with fewer no majority is left when one fails.
const MinPrimaries = 3

// Place spreads primaries over the hosts and puts replicas on other hosts than their primary and its other replicas, where that is possible.
// hosts has the host of each node. Nodes that are too many become further replicas.
func Place(hosts []string, replicas int) (Placement, error) {
	return place(MinPrimaries, hosts, replicas)
}

func place(least int, hosts []string, replicas int) (Placement, error) {
	n := len(hosts) / (replicas + 1)
	if n < least {
		return Placement{}, fmt.Errorf("%d nodes with %d replicas per primary give %d primaries, but a cluster needs at least %d: use %d nodes or fewer replicas",
			len(hosts), replicas, n, least, least*(replicas+1))
	}
	order := interleave(hosts)
	p := Placement{Primaries: order[:n], Replicas: make([][]int, n)}
	rest := order[n:]
	for i := 0; len(rest) > 0; i = (i + 1) % n {
		at := p.apartFrom(i, rest, hosts)
		p.Replicas[i] = append(p.Replicas[i], rest[at])
		rest = append(rest[:at:at], rest[at+1:]...)
	}
	p.separate(hosts)
	return p, nil
}

// interleave takes one node of each host in turn, in the order in which they were given.
func interleave(hosts []string) []int {
	var names []string
	of := map[string][]int{}
	for i, h := range hosts {
		if of[h] == nil {
			names = append(names, h)
		}
		of[h] = append(of[h], i)
	}
	var order []int
	for round := 0; len(order) < len(hosts); round++ {
		for _, h := range names {
			if round < len(of[h]) {
				order = append(order, of[h][round])
			}
		}
	}
	return order
}

// apartFrom is the place in rest of the first node on a host that the shard does not use yet, else 0.
func (p *Placement) apartFrom(shard int, rest []int, hosts []string) int {
	for at, node := range rest {
		if p.neighbours(shard, node, -1, hosts) == 0 {
			return at
		}
	}
	return 0
}

// neighbours counts the nodes of a shard, but the one that is left out, on the host of a node.
func (p *Placement) neighbours(shard, node, except int, hosts []string) int {
	count := 0
	for _, other := range append([]int{p.Primaries[shard]}, p.Replicas[shard]...) {
		if other != except && hosts[other] == hosts[node] {
			count++
		}
	}
	return count
}

// separate swaps replicas of two shards as long as that takes nodes of a shard apart: who chooses last has what the others left. Each swap
// lowers the number of pairs on one host, so it ends. Each level has a label for every node, such as its host or its zone.
func (p *Placement) separate(levels ...[]string) {
	for again := true; again; {
		again = false
		for a := range p.Replicas {
			for b := a + 1; b < len(p.Replicas); b++ {
				again = p.swapOne(a, b, levels) || again
			}
		}
	}
}

func (p *Placement) swapOne(a, b int, levels [][]string) bool {
	for i, x := range p.Replicas[a] {
		for j, y := range p.Replicas[b] {
			now, then := 0, 0
			for _, labels := range levels {
				now += p.neighbours(a, x, x, labels) + p.neighbours(b, y, y, labels)
				then += p.neighbours(a, y, x, labels) + p.neighbours(b, x, y, labels)
			}
			if then < now {
				p.Replicas[a][i], p.Replicas[b][j] = y, x
				return true
			}
		}
	}
	return false
}

// Together lists the nodes that share a host with another one of their shard: one machine that fails takes both.
func (p *Placement) Together(hosts []string) []int {
	var out []int
	for shard, list := range p.Replicas {
		for _, r := range list {
			if p.neighbours(shard, r, r, hosts) > 0 {
				out = append(out, r)
			}
		}
	}
	return out
}
