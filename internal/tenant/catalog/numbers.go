package catalog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// The names of the entries of kind TenantRecord. Their values are decimal numbers. Removals are counted from 1.
const (
	serialsRecord  = "serials/" // and a slot or "sharded": the first serial, which is random, and how many were used
	removalsRecord = "removals" // the latest removal
	removedRecord  = "removed/" // and a tenant's number: its removal
	memberRecord   = "member/"  // and a node ID: the first removal at which that node was a member
)

// keptRemovals bounds the state. A node that misses more removals keeps the keys, and reports an unknown tenant.
const keptRemovals = 1000

func record(name string, value any) sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.TenantRecord, Name: name, Value: fmt.Sprint(value)}
}

func forget(name string) sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.TenantRecord, Name: name, Delete: true}
}

// count returns 0 for a missing record.
func (c *Catalog) count(name string) int {
	text, _ := c.state.Get(sharedstate.TenantRecord, name)
	n, _ := strconv.Atoi(text)
	return n
}

func removedName(number slots.Tenant) string { return removedRecord + strconv.Itoa(int(number)) }

// Removed reports whether the state records the removal of a number. A state that has gone back lacks some tenants, so
// a removal is never inferred from the serials.
func (c *Catalog) Removed(number slots.Tenant) bool { return c.count(removedName(number)) > 0 }

// RemovedFor reports whether a number was removed while a node was a member. A node that has joined later may have the
// keys of another cluster's tenant under that number.
func (c *Catalog) RemovedFor(node string, number slots.Tenant) bool {
	since := c.count(memberRecord + node)
	return since > 0 && c.count(removedName(number)) >= since
}

// Remove returns the changes that remove a tenant, and let the members delete its keys.
func (c *Catalog) Remove(d tenant.Definition, members []string) (changes []sharedstate.Change) {
	removal := c.count(removalsRecord) + 1
	for name := range c.state.All(sharedstate.TenantRecord) {
		id, isMember := strings.CutPrefix(name, memberRecord)
		outdated := strings.HasPrefix(name, removedRecord) && c.count(name) <= removal-keptRemovals
		if outdated || isMember && !slices.Contains(members, id) {
			changes = append(changes, forget(name))
		}
	}
	for _, id := range members {
		if c.count(memberRecord+id) == 0 {
			changes = append(changes, record(memberRecord+id, removal))
		}
	}
	return append(changes, record(removalsRecord, removal), record(removedName(d.Number), removal),
		sharedstate.Change{Kind: sharedstate.Tenant, Name: d.Name, Delete: true})
}

// Number is the number of a new tenant, with the change that must be committed together with its definition.
type Number struct {
	slots.Tenant
	Change sharedstate.Change
}

// Adopt returns the number under which a node has the keys of an unknown tenant.
func Adopt(number slots.Tenant) Number { return Number{number, forget(removedName(number))} }

// Sharded returns an unused number for a sharded tenant. Some node has keys under each of the leftovers.
func (c *Catalog) Sharded(leftovers []slots.Tenant) (Number, error) {
	if n, ok := c.next("sharded", slots.ShardedSerials, slots.ShardedTenant, leftovers); ok {
		return n, nil
	}
	return Number{}, errors.New("all numbers for sharded tenants have been used")
}

func (c *Catalog) nextInSlot(s slots.Slot, leftovers []slots.Tenant) (Number, bool) {
	return c.next(strconv.Itoa(int(s)), slots.PinnedSerials, func(serial int) slots.Tenant { return slots.PinnedTenant(s, serial) }, leftovers)
}

// next takes a serial from a series. The random start makes it unlikely that two clusters use the same number.
func (c *Catalog) next(series string, size int, number func(serial int) slots.Tenant, leftovers []slots.Tenant) (Number, bool) {
	first, used := rand.N(uint(size)), uint(0)
	if text, ok := c.state.Get(sharedstate.TenantRecord, serialsRecord+series); ok {
		if _, err := fmt.Sscan(text, &first, &used); err != nil {
			return Number{}, false
		}
	}
	for ; used < uint(size); used++ {
		n := number(int((first + used) % uint(size)))
		if !c.InUse(n) && !c.Removed(n) && !slices.Contains(leftovers, n) {
			return Number{n, record(serialsRecord+series, fmt.Sprint(first, used+1))}, true
		}
	}
	return Number{}, false
}
