package config

import (
	"fmt"
	"path"
	"strings"
)

// builtInModules are the file names, without extensions, of the modules whose types are built in.
var builtInModules = map[string]string{
	"rejson": "JSON is", "librejson": "JSON is", "libjson": "JSON is",
	"redisbloom":      "Bloom filters and the other sketches are",
	"libvalkey_bloom": "Bloom filters are",
	"redisearch":      "search is", "libsearch": "search is",
	"redistimeseries": "time series are",
}

// moduleSettings maps the arguments of those modules, and Valkey's directives for them, to directives.
var moduleSettings = map[string]string{
	"error_rate": "bf-error-rate", "initial_size": "bf-initial-size", "cf_max_expansions": "cf-max-expansions",
	"bf.bloom-fp-rate": "bf-error-rate", "bf.bloom-capacity": "bf-initial-size", "bf.bloom-expansion": "bf-expansion-factor",
	"timeout": "search-timeout", "on_timeout": "search-on-timeout", "default_dialect": "search-default-dialect",
	"minprefix": "search-min-prefix", "maxexpansions": "search-max-prefix-expansions", "maxprefixexpansions": "search-max-prefix-expansions",
	"maxsearchresults": "search-max-search-results", "maxaggregateresults": "search-max-aggregate-results",
	"bm25std_tanh_factor": "search-bm25std-tanh-factor", "max_aggregate_groups": "search-max-aggregate-groups",
	"multi_text_slop": "search-multi-text-slop",
	"cursor_max_idle": "search-cursor-max-idle", "index_cursor_limit": "search-index-cursor-limit",
	"compaction_policy": "ts-compaction-policy", "retention_policy": "ts-retention-policy", "duplicate_policy": "ts-duplicate-policy",
	"chunk_size_bytes": "ts-chunk-size-bytes", "encoding": "ts-encoding", "chunk_type": "ts-encoding",
	"ignore_max_time_diff": "ts-ignore-max-time-diff", "ignore_max_val_diff": "ts-ignore-max-val-diff",
}

// loadModule reads a loadmodule line.
func (l *loader) loadModule(file string, args []string, o origin) error {
	name, _, _ := strings.Cut(strings.ToLower(path.Base(file)), ".")
	what, builtIn := builtInModules[name]
	if !builtIn {
		l.warnings = append(l.warnings, fmt.Sprintf("The module '%s' is not loaded: %s", file, modules))
		return nil
	}
	l.warnings = append(l.warnings, fmt.Sprintf("The module '%s' is not needed: %s built in", file, what))
	setting := func(arg string) *Directive { return byName[moduleSettings[strings.ToLower(arg)]] }
	for len(args) > 0 {
		d, words := setting(args[0]), min(2, len(args))
		if d == nil && setting(args[words-1]) != nil { // it has no value, like NOGC
			words = 1
		}
		if d == nil {
			l.warnings = append(l.warnings, fmt.Sprintf("The argument '%s' of the module '%s' has no effect", args[0], file))
		} else if err := l.set(d, args[1:words], o); err != nil {
			return err
		}
		args = args[words:]
	}
	return nil
}
