package overview

// Tenant is a tenant's limits, and its usage summed over the nodes that have answered. A limit of 0 means none.
type Tenant struct {
	Name    string `json:"name"`
	Number  int64  `json:"number"` // of its database 0
	Sharded bool   `json:"sharded"`
	Slot    int    `json:"slot"`              // -1 if it is sharded
	Primary string `json:"primary,omitempty"` // the address of the slot's owner

	MaxMemory  int64  `json:"maxmemory"`
	Policy     string `json:"maxmemory_policy"`
	MaxClients int64  `json:"maxclients"`
	RateLimit  int64  `json:"rate_limit"`
	Passwords  int64  `json:"passwords"` // more than one during a rotation

	Memory    int64 `json:"memory"` // on the primaries
	Keys      int64 `json:"keys"`
	Clients   int64 `json:"clients"`
	Commands  int64 `json:"commands"`
	Evicted   int64 `json:"evicted_keys"`
	Throttled int64 `json:"throttled_commands"`
}
