package config

import "strings"

// IsCache reports whether the node may evict any key. Such a node prefers availability to its last writes.
func (c *Config) IsCache() bool {
	return c.Int("maxmemory") > 0 && strings.HasPrefix(c.String("maxmemory-policy"), "allkeys-")
}
