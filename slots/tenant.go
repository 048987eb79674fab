package slots

// Tenant is the number of the first of a tenant's databases, or 0 for no tenant. It says where the tenant's keys
// belong, because a node needs that while it loads them, before it knows the tenant. Data files depend on this layout:
//
//	sharded: 0 1 0 | serial (25 bits)                  | database (4 bits)
//	pinned:  0 1 1 | serial (11 bits) | slot (14 bits) | database (4 bits)
type Tenant int32

// The ranges of tenants' numbers.
const (
	TenantDatabases = 16      // for each tenant
	FirstTenantDB   = 1 << 30 // lower numbers belong to no tenant
	ShardedSerials  = 1 << 25
	PinnedSerials   = 1 << 11 // for each slot

	firstPinnedTenantDB = 3 << 29
)

// ShardedTenant returns the number of a tenant whose keys have their usual slots. serial is below ShardedSerials.
func ShardedTenant(serial int) Tenant { return Tenant(FirstTenantDB + serial*TenantDatabases) }

// PinnedTenant returns the number of a tenant whose keys are all in one slot. serial is below PinnedSerials.
func PinnedTenant(s Slot, serial int) Tenant {
	return Tenant(firstPinnedTenantDB + (serial*Count+int(s))*TenantDatabases)
}

// TenantOf returns the tenant that a database belongs to, or 0.
func TenantOf(db int) Tenant {
	if db>>30 != 1 {
		return 0
	}
	return Tenant(db &^ (TenantDatabases - 1))
}

// ShownDB returns the number by which the clients of a database know it.
func ShownDB(db int) int { return db - int(TenantOf(db)) }

// DB returns the real number of the database that the tenant knows as shown.
func (t Tenant) DB(shown int) int { return int(t) + shown }

// Pinned reports whether all keys of the tenant are in one slot.
func (t Tenant) Pinned() bool { return t >= firstPinnedTenantDB }

// Slot returns the slot of a pinned tenant.
func (t Tenant) Slot() Slot { return Slot(uint32(t) / TenantDatabases % Count) }

// Serial returns the serial number that the tenant was made with.
func (t Tenant) Serial() int {
	if t.Pinned() {
		return int(t-firstPinnedTenantDB) / TenantDatabases / Count
	}
	return int(t-FirstTenantDB) / TenantDatabases
}
