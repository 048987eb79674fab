package sharing

import (
	"encoding/json"
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant/catalog"
	"clusternode/slots"
)

// nodeFacts is what a change of the tenants needs to know about each node. Its JSON form is part of the bus protocol.
type nodeFacts struct {
	NoPassword bool           `json:"no_password"` // anybody can log in as the default user
	Passwords  []string       `json:"passwords"`   // the default user's, as hashPrefix digits of their hashes
	Databases  int            `json:"databases"`
	MaxMemory  int64          `json:"maxmemory"`
	Unpromised int64          `json:"unpromised"` // see catalog.Shard
	Migrating  []slots.Slot   `json:"migrating"`
	Unknown    []slots.Tenant `json:"unknown"`  // it has keys of these tenants, and keeps them
	Deleting   []slots.Tenant `json:"deleting"` // it still has keys of these removed tenants
}

// hashPrefix is enough to notice an equal password.
const hashPrefix = 10

// surveyed is a node's answer.
type surveyed struct {
	cluster.Inventory
	nodeFacts
}

func (t *tenants) inventory() sharedstate.Change {
	cfg, user := t.service.o.Config, t.users.Default().User()
	f := nodeFacts{
		NoPassword: t.unprotected(), Databases: int(cfg.Int("cluster-databases")),
		MaxMemory: cfg.Int("maxmemory"), Unpromised: t.env.KS.UsedMemory(),
	}
	for _, hash := range user.PasswordHashes() {
		f.Passwords = append(f.Passwords, hash[:hashPrefix])
	}
	f.Unknown, f.Deleting = t.leftovers()
	for _, known := range t.env.Tenants.All() {
		d := known.Definition()
		f.Unpromised -= min(t.env.KS.TenantMemory(d.Number), d.MaxMemory)
	}
	f.Unpromised = max(f.Unpromised, 0) &^ (1<<20 - 1) // an unchanged inventory is not fetched again
	v := t.service.bus.View()
	if v.IsReplica() {
		f.Unpromised = 0
	}
	for s := range slots.Slot(slots.Count) {
		if v.Table.Migrating(s) != 0 || v.Table.Importing(s) != 0 || v.Incoming != nil && v.Incoming.Has(s) {
			f.Migrating = append(f.Migrating, s)
		}
	}
	text, _ := json.Marshal(f) // it has only strings, numbers and booleans
	return sharedstate.Change{Kind: tenantFacts, Value: string(text)}
}

// survey asks all members, or else those that answer in time. It fails if one of them does not support tenants.
func (t *tenants) survey(end time.Time, all bool) (nodes []surveyed, err error) {
	var answers []cluster.Inventory
	// Each call fetches at most one inventory, so a large cluster needs many.
	err = t.service.askEvery(minPoll, end, func(m *cluster.Machine, now, since time.Duration) (err error) {
		answers, err = m.SurveyForTenants(now, since, all)
		return err
	})
	var older []string
	for _, answer := range answers {
		n := surveyed{Inventory: answer}
		if text, _ := answer.State.Get(tenantFacts, ""); json.Unmarshal([]byte(text), &n.nodeFacts) != nil {
			older = append(older, n.Name)
		}
		nodes = append(nodes, n)
	}
	if len(older) > 0 {
		return nil, errtext.Phrase("ERR Tenants need release 0.4.0 or later on all nodes. Upgrade these first: %s", listOf(older, maxListed, ", "))
	}
	return nodes, err
}

// nodesWhere names the nodes that match, or returns "".
func nodesWhere(nodes []surveyed, match func(surveyed) bool) string {
	var names []string
	for _, n := range nodes {
		if match(n) {
			names = append(names, n.Name)
		}
	}
	return listOf(names, maxListed, ", ")
}

// checkNodes returns the reason why the nodes cannot have tenants.
func checkNodes(nodes []surveyed) error {
	if names := nodesWhere(nodes, func(n surveyed) bool { return n.NoPassword }); names != "" {
		return errtext.Phrase("ERR Tenants need a password for the default user, who can read all their keys. "+
			"Set masterauth and requirepass on all nodes. These have none: %s", names)
	}
	if names := nodesWhere(nodes, func(n surveyed) bool { return n.Databases > slots.FirstTenantDB }); names != "" {
		return errtext.Phrase("ERR Tenants use the database numbers from %d. Restart these nodes with a lower cluster-databases: %s", slots.FirstTenantDB, names)
	}
	return nil
}

// layout describes the primaries that have answered.
func (t *tenants) layout(nodes []surveyed) *catalog.Layout {
	l, table := new(catalog.Layout), t.service.bus.View().Table
	databases := 0
	for _, n := range nodes {
		shard := catalog.Shard{MaxMemory: n.MaxMemory, Unpromised: n.Unpromised}
		for r, owner := range table.Owned() {
			if table.Node(owner).ID == n.ID {
				shard.Slots.AddRange(r)
			}
		}
		if !shard.Slots.Empty() {
			l.Shards = append(l.Shards, shard)
		}
		for _, s := range n.Migrating {
			l.Taken.Add(s % slots.Count)
		}
		l.Leftovers = slices.Concat(l.Leftovers, n.Unknown, n.Deleting)
		databases = max(databases, n.Databases)
	}
	if first := int(t.env.Pinning); first > 0 {
		for db := first; db < min(databases, first+slots.Count); db++ {
			l.Taken.Add(slots.OfDatabase(db))
		}
	}
	return l
}
