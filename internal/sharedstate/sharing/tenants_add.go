package sharing

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/catalog"
	"clusternode/slots"
)

// addition holds the arguments of CLUSTER TENANT ADD.
type addition struct {
	tenant.Definition // with a number only if it adopts keys
	sharded           bool
	preferred         []slots.Slot
}

// maxPasswords bounds a tenant's definition.
const maxPasswords = 8

var (
	validID   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9]{1,64}$`) })
	validHash = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9a-f]{64}$`) })
)

func parseAddition(name string, words []string) (*addition, error) {
	if err := tenant.CheckName(name); err != nil {
		return nil, err
	}
	a := &addition{Definition: tenant.New(name, 0)}
	for ; len(words) > 0; words = words[1:] {
		option := strings.ToLower(words[0])
		if option == "sharded" {
			a.sharded = true
			continue
		}
		if words = words[1:]; len(words) == 0 {
			return nil, errtext.Wording("ERR syntax error: the last option has no value")
		}
		if err := a.set(option, words[0]); err != nil {
			return nil, err
		}
	}
	if len(a.preferred) > 0 && a.sharded || a.Number != 0 && (a.sharded || len(a.preferred) > 0) {
		return nil, errtext.Wording("ERR Use only one of SHARDED, SLOT and ADOPT")
	}
	return a, nil
}

func (a *addition) set(option, value string) error {
	switch option {
	case "password":
		return addPassword(&a.Definition, tenant.HashPassword(value))
	case "hash":
		if !validHash().MatchString(value) {
			return errtext.Wording("ERR HASH must be the SHA-256 hash of a password, as 64 lower-case hexadecimal digits")
		}
		return addPassword(&a.Definition, value)
	case "id":
		if a.ID = value; !validID().MatchString(value) {
			return errtext.Wording("ERR ID must have 1 to 64 letters and digits")
		}
	case "slot":
		n, err := strconv.ParseUint(value, 10, 16)
		if err != nil || n >= slots.Count {
			return errtext.Wording("ERR Invalid or out of range slot")
		}
		a.preferred = []slots.Slot{slots.Slot(n)}
	case "adopt":
		n, _ := strconv.Atoi(value)
		if a.Number = slots.TenantOf(n); a.Number == 0 {
			return errtext.Wording("ERR ADOPT must be the number of a tenant's database")
		}
	default:
		return a.Set(option, value)
	}
	return nil
}

// addPassword makes a password the newest one, even if the tenant has it already.
func addPassword(d *tenant.Definition, hash string) error {
	others := slices.DeleteFunc(slices.Clone(d.Passwords), func(h string) bool { return h == hash })
	switch {
	case hash == tenant.HashPassword(""):
		return errtext.Wording("ERR The password of a tenant cannot be empty")
	case len(others) >= maxPasswords:
		return errtext.Phrase("ERR A tenant can have at most %d passwords. Remove the old ones with CLUSTER TENANT RETIRE %s", maxPasswords, d.Name)
	}
	d.Passwords = append(others, hash)
	return nil
}

// checkPasswords refuses passwords that would not identify the tenant with a name.
func checkPasswords(c *catalog.Catalog, nodes []surveyed, name string, hashes ...string) error {
	for _, hash := range hashes {
		if other, ok := c.Find(func(d *tenant.Definition) bool { return d.Name != name && slices.Contains(d.Passwords, hash) }); ok {
			return errtext.Phrase("ERR Tenant %s has the same password. Choose another one, because a password identifies its tenant", quote(other.Name))
		}
		if slices.ContainsFunc(nodes, func(n surveyed) bool { return slices.Contains(n.Passwords, hash[:hashPrefix]) }) {
			return errtext.Wording("ERR The default user has the same password. Choose another one")
		}
	}
	return nil
}

// add returns the definition that it has committed.
func (t *tenants) add(a *addition) (d tenant.Definition, err error) {
	end := time.Now().Add(patience)
	err = t.service.update(end, func(state *sharedstate.State) ([]sharedstate.Change, error) {
		c := t.read(state)
		if existing, ok := c.Find(a.repeats); ok {
			d = existing
			return nil, nil
		}
		if has(state, sharedstate.Tenant, a.Name) {
			return nil, errtext.Phrase("ERR Tenant %s already exists", quote(a.Name))
		}
		// Older releases cannot join after the first tenant, so a failed node does not hold up the later ones.
		nodes, err := t.survey(end, !state.UsesTenants())
		if err != nil {
			return nil, err
		}
		if err := a.check(state, c, nodes); err != nil {
			return nil, err
		}
		number, err := a.number(c, t.layout(nodes))
		d = a.Definition
		d.Number = number.Tenant
		return []sharedstate.Change{number.Change, catalog.Store(d)}, err
	})
	return d, err
}

// repeats reports whether the same command has created d, as after a lost reply.
func (a *addition) repeats(d *tenant.Definition) bool {
	same := d.ID == a.ID && d.Name == a.Name && d.Number.Pinned() != a.sharded
	return same && a.Number == 0 && d.Settings == a.Settings && slices.Equal(d.Passwords, a.Passwords)
}

func (a *addition) check(state *sharedstate.State, c *catalog.Catalog, nodes []surveyed) error {
	if err := checkNodes(nodes); err != nil {
		return err
	}
	hasUser := func(n surveyed) bool {
		return has(n.State, sharedstate.User, a.Name) || has(n.State, fileUser, a.Name) || has(n.State, masterUser, a.Name)
	}
	if has(state, sharedstate.User, a.Name) || slices.ContainsFunc(nodes, hasUser) {
		return errtext.Phrase("ERR An ACL user has the name %s. Choose another name, or delete the user on all nodes with ACL DELUSER", quote(a.Name))
	}
	if other, ok := c.Find(func(d *tenant.Definition) bool { return d.ID == a.ID || d.Number == a.Number }); ok {
		return errtext.Phrase("ERR Tenant %s has the same ID or number", quote(other.Name))
	}
	if a.Number != 0 && !slices.ContainsFunc(nodes, func(n surveyed) bool { return slices.Contains(n.Unknown, a.Number) }) {
		return errtext.Phrase("ERR No reachable node has keys of an unknown tenant with the number %d", a.Number)
	}
	return checkPasswords(c, nodes, a.Name, a.Passwords...)
}

func (a *addition) number(c *catalog.Catalog, l *catalog.Layout) (catalog.Number, error) {
	switch {
	case a.Number != 0:
		return catalog.Adopt(a.Number), nil
	case a.sharded:
		return c.Sharded(l.Leftovers)
	}
	return c.Pinned(l, a.preferred...)
}
