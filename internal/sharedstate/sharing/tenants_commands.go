package sharing

import (
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/catalog"
	"clusternode/resp"
)

// handleTenant is CLUSTER TENANT.
func (s *Service) handleTenant(x *core.Ctx) {
	t, words := s.tenants, texts(x.Args[3:])
	switch verb, n := strings.ToLower(string(x.Args[2])), len(words); {
	case verb == "list" && n == 0:
		t.list(x.W)
	case verb == "add" && n >= 1:
		t.handleAdd(x, words[0], words[1:])
	case verb == "set" && n >= 3 && n%2 == 1:
		Reply(x, t.set(words[0], words[1:]))
	case verb == "rotate" && n == 1:
		password := tenant.GeneratePassword(words[0])
		if err := t.rotate(words[0], password); err != nil {
			Reply(x, err)
		} else {
			x.W.BulkString(password)
		}
	case verb == "rotate" && n == 3 && strings.EqualFold(words[1], "password"):
		Reply(x, t.rotate(words[0], words[2]))
	case verb == "retire" && n == 1:
		Reply(x, t.retire(words[0]))
	case verb == "lock" && n == 1:
		Reply(x, t.lock(words[0]))
	case verb == "remove" && n == 1:
		x.W.Error("ERR Removing a tenant deletes all its keys. To confirm, add DELETE-KEYS after the name")
	case verb == "remove" && n == 2 && strings.EqualFold(words[1], "delete-keys"):
		Reply(x, t.remove(words[0]))
	case verb == "getfunctions" && n == 1:
		t.functions.handleGet(x.W, words[0])
	case verb == "setfunctions" && n >= 1:
		t.functions.handleSet(x.W, words[0], x.Args[4:])
	case verb == "disable" && n == 0:
		Reply(x, t.disable())
	default:
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "cluster"))
	}
}

// list replies with the tenants that this node has applied, so that it works without a majority.
func (t *tenants) list(w *resp.Writer) {
	all := t.env.Tenants.All()
	w.Array(len(all))
	for _, known := range all {
		writeTenant(w, known.Definition())
	}
}

// writeTenant writes a definition as a map, which ends with the names and values in more.
func writeTenant(w *resp.Writer, d *tenant.Definition, more ...string) {
	if d.ScriptTimeLimitSet {
		more = append([]string{"script-time-limit-set", "yes"}, more...)
	}
	if d.ManagedBy != "" {
		more = append([]string{tenant.ManagedBy, d.ManagedBy}, more...)
	}
	w.Map(5 + len(tenant.SettingNames) + len(more)/2)
	w.BulkString("name")
	w.BulkString(d.Name)
	w.BulkString("id")
	w.BulkString(d.ID)
	w.BulkString("number")
	w.Int(int64(d.Number))
	w.BulkString("slot")
	w.Int(shownSlot(d.Number))
	w.BulkString("hashes")
	w.Strings(d.Passwords)
	for _, name := range tenant.SettingNames {
		w.BulkString(name)
		w.BulkString(d.Get(name))
	}
	for _, word := range more {
		w.BulkString(word)
	}
}

func (t *tenants) handleAdd(x *core.Ctx, name string, options []string) {
	a, err := parseAddition(name, options)
	if err != nil {
		Reply(x, err)
		return
	}
	var generated []string
	if len(a.Passwords) == 0 {
		password := tenant.GeneratePassword(name)
		a.Passwords = []string{tenant.HashPassword(password)}
		generated = []string{"password", password}
	}
	d, err := t.add(a)
	if err != nil {
		Reply(x, err)
		return
	}
	t.service.o.Log.Notice("Added the tenant %s with the number %d", d.Name, d.Number)
	writeTenant(x.W, &d, generated...)
}

// update is Service.Update for an existing tenant.
func (t *tenants) update(name string, edit func(*catalog.Catalog, tenant.Definition) ([]sharedstate.Change, error)) error {
	return t.service.Update(func(state *sharedstate.State) ([]sharedstate.Change, error) {
		c := t.read(state)
		d, ok := c.Find(func(d *tenant.Definition) bool { return d.Name == name })
		if !ok {
			return nil, errtext.Phrase("ERR No such tenant %s", quote(name))
		}
		return edit(c, d)
	})
}

func (t *tenants) set(name string, pairs []string) error {
	return t.update(name, func(_ *catalog.Catalog, d tenant.Definition) ([]sharedstate.Change, error) {
		for pair := range slices.Chunk(pairs, 2) {
			if err := d.Set(pair[0], pair[1]); err != nil {
				return nil, err
			}
		}
		return []sharedstate.Change{catalog.Store(d)}, nil
	})
}

// rotate adds a password. The old ones stay valid until retire.
func (t *tenants) rotate(name, password string) error {
	hash := tenant.HashPassword(password)
	nodes, err := t.survey(time.Now().Add(patience), false)
	if err != nil {
		return err
	}
	return t.update(name, func(c *catalog.Catalog, d tenant.Definition) ([]sharedstate.Change, error) {
		if err := addPassword(&d, hash); err != nil {
			return nil, err
		}
		return []sharedstate.Change{catalog.Store(d)}, checkPasswords(c, nodes, name, hash)
	})
}

// retire removes all passwords but the newest.
func (t *tenants) retire(name string) error {
	return t.update(name, func(_ *catalog.Catalog, d tenant.Definition) ([]sharedstate.Change, error) {
		d.Passwords = d.Passwords[max(len(d.Passwords)-1, 0):]
		return []sharedstate.Change{catalog.Store(d)}, nil
	})
}

// lock removes all passwords, so that nobody can log in until rotate adds one.
func (t *tenants) lock(name string) error {
	return t.update(name, func(_ *catalog.Catalog, d tenant.Definition) ([]sharedstate.Change, error) {
		d.Passwords = nil
		return []sharedstate.Change{catalog.Store(d)}, nil
	})
}

func (t *tenants) remove(name string) error {
	err := t.update(name, func(c *catalog.Catalog, d tenant.Definition) ([]sharedstate.Change, error) {
		changes := append(c.Remove(d, t.service.bus.View().MemberIDs()), catalog.StoreLibraries(d.Number, ""))
		return append(changes, dropIndexesOf(c.State(), d.Number)...), nil
	})
	if err == nil {
		t.service.o.Log.Notice("Removed the tenant %s", name)
	}
	return err
}

// disable forgets that the cluster has had tenants, so that older releases can run it again.
func (t *tenants) disable() error {
	end := time.Now().Add(patience)
	return t.service.update(end, func(state *sharedstate.State) ([]sharedstate.Change, error) {
		if n := state.Len(sharedstate.Tenant); n > 0 {
			return nil, errtext.Phrase("ERR The cluster still has %s. Use CLUSTER TENANT REMOVE first", errtext.Count(n, "tenant"))
		}
		if !state.UsesTenants() {
			return nil, nil
		}
		nodes, err := t.survey(end, true)
		if names := nodesWhere(nodes, func(n surveyed) bool { return len(n.Unknown) > 0 }); names != "" {
			return nil, errtext.Phrase("ERR Some nodes have keys of unknown tenants. Follow the advice of 'clusternode cluster check' for: %s", names)
		}
		if names := nodesWhere(nodes, func(n surveyed) bool { return len(n.Deleting) > 0 }); names != "" {
			return nil, errtext.Phrase("ERR Try again when these nodes have deleted the keys of the removed tenants: %s", names)
		}
		return slices.Concat(deleteAll(state, sharedstate.TenantRecord), deleteAll(state, sharedstate.TenantLibraries)), err
	})
}
