package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/resp"
)

// maxSlowEntries is how many entries are read from one node.
const maxSlowEntries = 10_000

// applierUser is the user of the commands that a node gets through replication.
const applierUser = "(superuser)"

// SlowQuery selects entries of the slow logs.
type SlowQuery struct {
	Count      int
	Since      time.Time // zero for all
	Tenant     string    // "" for all; topology.NoTenant for the commands in the databases of no tenant
	ByDuration bool      // the slowest first, instead of the newest
}

// SlowCommand is an entry of a slow log. Its Client is the client's own address, even behind a proxy.
type SlowCommand struct {
	overview.SlowEntry
	Address string `json:"address"`          // of the node
	User    string `json:"user,omitempty"`   // "" if the node does not record it
	Tenant  string `json:"tenant,omitempty"` // the owner of the selected database
	Via     string `json:"via,omitempty"`    // the address of another node's proxy, which has reported Client
	// Replicated means that the node has applied a command of the node at Client: its primary, or the source of a slot migration.
	Replicated bool `json:"replicated,omitempty"`
}

// SlowLog is the merged slow log of a cluster.
type SlowLog struct {
	Entries  []SlowCommand `json:"entries"`
	Matching int           `json:"matching"` // the number of entries before SlowQuery.Count was applied
	Notes    []string      `json:"notes"`    // sentences about what is missing
}

// nodeSlowLog is what one node has replied.
type nodeSlowLog struct {
	entries   []SlowCommand // the newest first
	anonymous bool          // the node records no users
	off       bool
	err       error
}

// ReadSlowLog merges the slow logs of all nodes of the cluster that has a node at addr, including those that are loading.
// It fails only if no node reports its log.
func ReadSlowLog(access *topology.Access, addr string, q SlowQuery) (*SlowLog, error) {
	found, err := access.LookPastRefusal(addr)
	if err != nil {
		return nil, err
	}
	v := found.View
	defer v.Close()
	defer context.AfterFunc(access.Ctx, v.Close)()
	merged := &SlowLog{Entries: []SlowCommand{}, Notes: []string{}}
	if found.ListErr != nil {
		merged.Notes = append(merged.Notes, "The slow logs of all other nodes are missing, because the given node does not list them: "+found.ListErr.Error())
	}
	members := map[string]bool{}
	for _, n := range v.Nodes {
		members[n.Addr] = true
	}
	var failures []error
	var gaps slowLogGaps
	// Batches bound the memory for replies.
	for batch := range slices.Chunk(v.Nodes, 32) {
		logs := make([]nodeSlowLog, len(batch))
		_ = v.Each(batch, func(n *topology.Node) error { // Each log has its error.
			log := &logs[slices.Index(batch, n)]
			err := access.WithConn(n, func(c *client.Conn) { *log = readSlowLog(n, c) })
			if err != nil {
				log.err = err
			}
			log.markReplicated(members)
			return nil
		})
		for i, log := range logs {
			if log.err != nil {
				failures = append(failures, log.err)
				merged.Notes = append(merged.Notes, "The slow log of one node is missing: "+log.err.Error())
				continue
			}
			gaps.add(batch[i].Addr, log, q)
			merged.add(log, q)
		}
	}
	switch {
	case access.Ctx.Err() != nil:
		return nil, errors.New("interrupted while reading the slow logs")
	case len(failures) == len(v.Nodes):
		return nil, fmt.Errorf("no node reported its slow log:\n%w", errors.Join(failures...))
	case merged.Matching == 0 && lacksTenant(v, q.Tenant):
		return nil, fmt.Errorf("the cluster has no tenant %s", q.Tenant)
	}
	merged.Notes = append(merged.Notes, gaps.notes(q)...)
	return merged, nil
}

func lacksTenant(v *topology.View, name string) bool {
	if name == "" || name == topology.NoTenant || len(v.Alive()) == 0 {
		return false
	}
	tenants, err := v.TenantUsage()
	return err == nil && !slices.ContainsFunc(tenants, func(t overview.Tenant) bool { return t.Name == name })
}

// markReplicated needs the addresses of the nodes. A node that records no users shows its primary's client port as the client.
func (log *nodeSlowLog) markReplicated(members map[string]bool) {
	for i := range log.entries {
		e := &log.entries[i]
		e.Replicated = e.User == applierUser && e.Client != "" || log.anonymous && members[e.Client]
	}
}

func readSlowLog(n *topology.Node, c *client.Conn) (log nodeSlowLog) {
	count := strconv.Itoa(maxSlowEntries)
	reply, err := c.Do("SLOWLOG", "GET", count, "WITHUSER")
	if strings.HasPrefix(client.ErrorReply(err), "ERR") {
		log.anonymous = true
		reply, err = c.Do("SLOWLOG", "GET", count)
	}
	if err == nil && reply.Type != '*' {
		err = &client.ReplyError{Addr: n.Addr, Text: "the reply to SLOWLOG GET is not a list"}
	}
	if err != nil {
		return nodeSlowLog{err: err}
	}
	for _, v := range reply.Elems {
		if e, ok := parseSlowCommand(n, v, !log.anonymous); ok {
			log.entries = append(log.entries, e)
		}
	}
	settings, _ := c.Do("CONFIG", "GET", "slowlog-*") // The user may lack the permission.
	log.off = strings.HasPrefix(client.FieldOf(settings, "slowlog-log-slower-than"), "-") || client.FieldOf(settings, "slowlog-max-len") == "0"
	return log
}

func parseSlowCommand(n *topology.Node, v resp.Value, withUser bool) (e SlowCommand, ok bool) {
	parsed := slowEntries(n.ID, resp.Value{Elems: []resp.Value{v}})
	if len(parsed) == 0 {
		return SlowCommand{}, false
	}
	e = SlowCommand{SlowEntry: parsed[0], Address: n.Addr}
	if withUser && len(v.Elems) >= 10 {
		e.User = safetext.Line(v.Elems[6].Str)
		e.Tenant = safetext.Line(v.Elems[7].Str)
		e.Client = safetext.Line(v.Elems[8].Str)
		e.Via = safetext.Line(v.Elems[9].Str)
	}
	return e, true
}

// add keeps the entries of a node that match and are among the first q.Count.
func (l *SlowLog) add(log nodeSlowLog, q SlowQuery) {
	if q.Tenant != "" && log.anonymous {
		return
	}
	for _, e := range log.entries {
		if q.reaches(e) && (q.Tenant == "" || q.Tenant == cmp.Or(e.Tenant, topology.NoTenant)) {
			l.Entries = append(l.Entries, e)
			l.Matching++
		}
	}
	slices.SortStableFunc(l.Entries, func(a, b SlowCommand) int {
		if q.ByDuration && a.Microseconds != b.Microseconds {
			return cmp.Compare(b.Microseconds, a.Microseconds)
		}
		return cmp.Compare(b.Time, a.Time)
	})
	l.Entries = l.Entries[:min(len(l.Entries), q.Count)]
}

// reaches reports whether an entry may be from q.Since or later. Entries have whole seconds.
func (q SlowQuery) reaches(e SlowCommand) bool { return e.Time/1000 >= q.Since.Unix() }

// slowLogGaps has the addresses of the nodes whose logs lack something.
type slowLogGaps struct{ anonymous, off, long, dropped []string }

func (g *slowLogGaps) add(addr string, log nodeSlowLog, q SlowQuery) {
	if log.off {
		g.off = append(g.off, addr)
	}
	if len(log.entries) == 0 {
		return
	}
	if log.anonymous {
		g.anonymous = append(g.anonymous, addr)
	}
	oldest := log.entries[len(log.entries)-1]
	switch {
	case oldest.ID == 0 || !q.reaches(oldest):
	case len(log.entries) >= maxSlowEntries:
		g.long = append(g.long, addr)
	case !q.Since.IsZero():
		g.dropped = append(g.dropped, fmt.Sprintf("%s (from %s)", addr, units.FormatLocalSecond(time.UnixMilli(oldest.Time))))
	}
}

func (g *slowLogGaps) notes(q SlowQuery) (notes []string) {
	note := func(addrs []string, text string) {
		if len(addrs) > 0 {
			notes = append(notes, text+": "+strings.Join(addrs, ", ")+".")
		}
	}
	anonymous := "Redis, Valkey and clusternode 0.4.0 or older do not record the user and the tenant"
	if q.Tenant != "" {
		anonymous += ", so the entries of these nodes are left out"
	}
	note(g.anonymous, anonymous)
	note(g.off, "The slow log is turned off by slowlog-log-slower-than or slowlog-max-len")
	note(g.long, fmt.Sprintf("Only the newest %d entries were read", maxSlowEntries))
	note(g.dropped, "These slow logs start later than requested, because they reached slowlog-max-len or were reset")
	return notes
}
