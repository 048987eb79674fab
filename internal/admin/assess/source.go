package assess

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
	"clusternode/slots"
)

// source is what the primaries of the assessed server or cluster say about themselves.
type source struct {
	Source
	view      *topology.View
	primaries []*primary
	// calls counts the executed commands by their full names, such as "config|get".
	calls map[string]int64
	// hasStatistics is false if calls has only what MONITOR has shown.
	hasStatistics bool
	// intoStandalone means that the target is known to have no cluster mode.
	intoStandalone bool
	indexBytes     int64 // of search indexes
}

// primary is a primary with slots.
type primary struct {
	*topology.Node
	info     string
	keys     map[int]int64 // by database, without those of tenants
	selected int
}

func openSource(a *topology.Access, addr string, who client.Credentials, n *notes) (*source, error) {
	view, standalone, err := a.LookSide(addr, who)
	if err != nil {
		return nil, err
	}
	s := &source{Source: Source{Addr: addr, Cluster: !standalone, Databases: []int{}}, view: view}
	if err := s.read(n); err != nil {
		view.Close()
		return nil, err
	}
	return s, nil
}

func (s *source) read(n *notes) error {
	for _, node := range s.view.Primaries() {
		if node.Slots.Empty() {
			continue
		}
		p := &primary{Node: node}
		if err := p.read(n); err != nil {
			return err
		}
		s.primaries = append(s.primaries, p)
		s.UsedMemory += client.InfoNumber(p.info, "used_memory")
		for db, keys := range p.keys {
			s.Keys += keys
			s.Databases = append(s.Databases, db)
		}
	}
	slices.Sort(s.Databases)
	s.Databases = slices.Compact(s.Databases)
	s.Shards = len(s.primaries)
	s.Server = "Redis"
	s.Version = shortName(s.field("redis_version"))
	for _, server := range []string{"Valkey", "clusternode"} {
		if version := s.field(strings.ToLower(server) + "_version"); version != "" {
			s.Server = server
			s.Version = shortName(version)
		}
	}
	return s.readCalls(n)
}

// field returns a field of the first primary's INFO.
func (s *source) field(name string) string { return client.InfoField(s.primaries[0].info, name) }

// sum adds up a field of INFO over the primaries.
func (s *source) sum(name string) (total int64) {
	for _, p := range s.primaries {
		total += client.InfoNumber(p.info, name)
	}
	return total
}

// readCalls includes the replicas, because applications may send their reads there.
func (s *source) readCalls(n *notes) error {
	s.calls = map[string]int64{}
	for _, node := range s.view.Alive() {
		reply, _, err := ask(node.Conn, "INFO", "commandstats")
		if err != nil && !node.Replica() {
			return err
		}
		addCalls(s.calls, reply.Str)
	}
	if s.calls["exec"] <= s.calls["slaveof"]+s.calls["replicaof"] { // Sentinel changes a role in a transaction.
		delete(s.calls, "exec")
	}
	if len(s.calls) > 0 { // Otherwise even our own INFO is missing.
		s.hasStatistics = true
		return nil
	}
	n.miss("the commands in use", "the source does not report INFO commandstats",
		"Compare the application's commands with docs/reference/compatibility.md. --monitor finds those that run while it watches.")
	return nil
}

// addCalls adds the counts of INFO commandstats. Commands that were only rejected do not count.
func addCalls(calls map[string]int64, info string) {
	for line := range strings.Lines(info) {
		field, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		name, isCommand := strings.CutPrefix(field, "cmdstat_")
		if count := client.InfoPart(value, "calls"); isCommand && count > 0 {
			calls[shortName(strings.ToLower(name))] += count
		}
	}
}

func (p *primary) read(n *notes) (err error) {
	if p.info, err = p.Conn.Info(); err != nil {
		return err
	}
	p.keys = map[int]int64{}
	for db, keys := range client.ParseKeyspace(p.info) {
		if slots.TenantOf(db) != 0 {
			n.miss("the keys of tenants", "each tenant is moved by itself", "Assess each tenant with its own URL.")
		} else if keys > 0 {
			p.keys[db] = int64(keys)
		}
	}
	// Other databases are not tried, because some services accept SELECT and stay in database 0.
	if !strings.Contains(p.info, "# Keyspace") && p.Standalone() {
		n.miss("the keys in databases other than 0", "the source does not report INFO keyspace", "Run DBSIZE in each database that the application selects.")
	}
	size, _, err := ask(p.Conn, "DBSIZE")
	keys := cmp.Or(client.IntegerOf(size), client.InfoPart(client.InfoField(p.info, "db0"), "keys"))
	if keys > 0 {
		p.keys[0] = keys
	}
	return err
}

// databases returns the databases with keys, the smallest first.
func (p *primary) databases() []int {
	return slices.SortedFunc(maps.Keys(p.keys), func(a, b int) int {
		return cmp.Or(cmp.Compare(p.keys[a], p.keys[b]), cmp.Compare(a, b))
	})
}

// use selects a database. It sends no needless SELECT 0, which some services refuse.
func (p *primary) use(db int) (ok bool, err error) {
	if db == p.selected {
		return true, nil
	}
	_, ok, err = ask(p.Conn, "SELECT", strconv.Itoa(db))
	if ok {
		p.selected = db
	}
	return ok, err
}

// ask runs a command that the source may withhold. Services refuse commands with various errors, so any error reply that
// is not temporary counts as a refusal.
func ask(c *client.Conn, args ...string) (reply resp.Value, allowed bool, err error) {
	reply, err = c.Do(args...)
	if text := client.ErrorReply(err); text != "" && !client.IsTemporaryReply(text) {
		return resp.Value{}, false, nil
	}
	return reply, err == nil, err
}
