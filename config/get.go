package config

import (
	"strings"

	"clusternode/internal/encoding/glob"
)

// patternsMatch has the names of sensitive directives that a pattern may return. redis_exporter turns the reply to
// CONFIG GET * into metrics, and leaves out only the first four. The others are user names.
var patternsMatch = map[string]bool{
	"requirepass": true, "masterauth": true, "tls-key-file-pass": true, "tls-client-key-file-pass": true,
	"masteruser": true, "primaryuser": true,
}

// Get answers CONFIG GET: the directives whose name or alias matches a pattern,
// each once, sorted by name. A word without *, ? or [ is a name: only it finds
// hidden directives and most secrets, and it comes back as it was written.
func (c *Config) Get(patterns ...string) []Pair {
	var out []Pair
	seen := make(map[string]bool)
	add := func(shown, name string, d *Directive) {
		if d == nil || seen[name] {
			return
		}
		if len(patterns) > 1 { // one pattern matches a name only once
			seen[name] = true
		}
		out = append(out, Pair{shown, d.codec.format(c.value(d))})
	}
	for _, p := range patterns {
		if !strings.ContainsAny(p, "[*?") {
			name := strings.ToLower(p)
			add(p, name, byName[name])
			continue
		}
		for _, name := range names {
			if !glob.MatchFold([]byte(p), []byte(name)) {
				continue
			}
			if d := byName[name]; !d.Hidden() && (!d.Sensitive() || patternsMatch[name]) {
				add(name, name, d)
			}
		}
	}
	return out
}
