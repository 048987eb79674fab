package memusage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

const (
	defaultPrefixes = 20
	defaultLargest  = 10
	// MaxRows is the largest Options.Rows.
	MaxRows = 1000

	// clusterSample is the size of the sample of all nodes together, and leastNodeSample of each. CLUSTER KEYSAMPLE draws
	// that many keys by size, and as many again uniformly.
	clusterSample   = 50_000
	leastNodeSample = 5_000
)

// ErrNotAdmin means that the user may not see key names and prefixes.
var ErrNotAdmin = errors.New("key names and prefixes need a user with the ACL category @admin")

// Options select what Analyze reports.
type Options struct {
	Tenant string // "" for all keys; topology.NoTenant for the databases of no tenant
	Rows   int    // of Prefixes and of Largest; 0 for 20 and 10
	// ReadValues allows reading a sample of the values, to estimate the saving of value-compression.
	ReadValues bool
}

// Analyze reads the primaries of a view, and a replica in place of each one that is down. It needs the nodes'
// connections to itself, and closes them if ctx ends. A node that fails is named in the Result. It is an error if all do.
func Analyze(ctx context.Context, v *topology.View, o Options) (*Result, error) {
	if o.Rows < 0 || o.Rows > MaxRows {
		return nil, fmt.Errorf("the number of rows must be from 1 to %d", MaxRows)
	}
	defer context.AfterFunc(ctx, v.Close)()
	surveys := map[*topology.Node]*survey{}
	for _, n := range v.Nodes {
		surveys[n] = &survey{node: n, err: n.Err, maxLargest: cmp.Or(o.Rows, defaultLargest)}
	}
	_ = v.Each(v.Alive(), func(n *topology.Node) error { // Each survey has its error.
		surveys[n].err = surveys[n].readInfo()
		return nil
	})
	names := readTenantNames(v, surveys)
	sources, notes := chooseSources(v, surveys)
	selected, err := names.selector(o.Tenant)
	if err != nil && len(sources) > 0 {
		return nil, err
	}
	budget := max(clusterSample/int64(max(len(sources), 1)), leastNodeSample)
	_ = v.Each(sources, func(n *topology.Node) error {
		surveys[n].err = explainClusterDown(surveys[n].measure(selected, budget))
		return nil
	})
	if ctx.Err() != nil {
		return nil, fmt.Errorf("interrupted while reading the keys: %w", ctx.Err())
	}
	var all []*survey
	var failures []error
	for _, n := range v.Nodes {
		s := surveys[n]
		if errors.Is(s.err, ErrNotAdmin) {
			return nil, s.err
		}
		all = append(all, s)
		failures = append(failures, s.err)
	}
	if !slices.ContainsFunc(all, func(s *survey) bool { return s.analyzed }) {
		for _, note := range notes {
			failures = append(failures, errors.New(note))
		}
		return nil, errors.Join(errors.New("no primary reported its keys"), errors.Join(failures...))
	}
	result := summarize(all, names, o)
	result.Compression = reportCompression(v, all, o)
	result.Notes = append(result.Notes, notes...)
	result.noteFailures(v, surveys)
	return result, nil
}

// noteFailures names the nodes that failed, and sets Complete.
func (r *Result) noteFailures(v *topology.View, surveys map[*topology.Node]*survey) {
	analyzed := func(n *topology.Node) bool { return surveys[n].analyzed }
	r.Complete = true
	for _, n := range v.Nodes {
		err := surveys[n].err
		switch {
		case err == nil:
		case n.Replica() || n.Slots.Empty() || slices.ContainsFunc(v.ReplicasOf(n.ID), analyzed):
			r.Notes = append(r.Notes, "A node did not report its memory: "+err.Error())
		default:
			r.Complete = false
			r.Notes = append(r.Notes, fmt.Sprintf("The keys of the shard of %s are missing: %v", n.Addr, err))
		}
	}
}

// explainClusterDown adds the cause and the remedy to a CLUSTERDOWN reply, which CLUSTER KEYSAMPLE never gets.
func explainClusterDown(err error) error {
	if !strings.HasPrefix(client.ErrorReply(err), "CLUSTERDOWN The cluster is down") {
		return err
	}
	return fmt.Errorf("%w. The node is running, but Redis, Valkey and clusternode 0.4.0 or older measure no keys while the cluster is down. "+
		"Repair the cluster first, or run CONFIG SET cluster-allow-reads-when-down yes on this node, which also lets applications read possibly stale data", err)
}

// denied turns a NOPERM reply into ErrNotAdmin.
func denied(err error) error {
	if strings.HasPrefix(client.ErrorReply(err), "NOPERM") {
		return fmt.Errorf("%w: %w", ErrNotAdmin, err)
	}
	return err
}
