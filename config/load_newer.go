package config

import (
	"fmt"
	"slices"
	"strings"
)

// translate rewrites values that only Redis 8.8 or Valkey 9.1 knows, for directives that this
// server has. It applies to files and the command line; CONFIG SET refuses such values.
func (l *loader) translate(d *Directive, words []string) ([]string, error) {
	value := strings.ToLower(strings.Join(words, " "))
	replace := func(with, why string) ([]string, error) {
		l.warnings = append(l.warnings, fmt.Sprintf("The directive '%s' is set to '%s' instead of '%s': %s", d.Name, with, strings.Join(words, " "), why))
		return []string{with}, nil
	}
	fields := strings.Fields(value)
	switch d.Name {
	case "repl-diskless-load":
		if value == "flushdb" || value == "flush-before-load" {
			return replace("disabled", "the old data is kept until the new data has been received and checked")
		}
	case "cluster-slot-stats-enabled":
		others := slices.DeleteFunc(slices.Clone(fields), func(w string) bool { return w == "cpu" || w == "net" || w == "mem" })
		if len(fields) > 0 && len(others) == 0 {
			return replace("yes", "CPU, network and memory usage are collected together")
		}
	case "maxmemory-policy":
		if value == "allkeys-lrm" || value == "volatile-lrm" {
			return replace(strings.TrimSuffix(value, "lrm")+"lru", "reads also count as a use of a key")
		}
	case "notify-keyspace-events":
		return translateEventClasses(words)
	}
	return words, nil
}

// translateEventClasses refuses the subkey classes of Redis 8.8, because subscribers would miss
// their events.
func translateEventClasses(words []string) ([]string, error) {
	if len(words) != 1 {
		return words, nil
	}
	for _, class := range "STIV" {
		if strings.ContainsRune(words[0], class) {
			return nil, notBuiltError(fmt.Sprintf("the keyspace event class '%c'", class))
		}
	}
	return words, nil
}

// isModuleDirective reports whether name belongs to a module: it has a dot, or the prefix of a
// module that Redis 8 is distributed with.
func isModuleDirective(name string) bool {
	prefix, _, dashed := strings.Cut(name, "-")
	return strings.Contains(name, ".") || dashed && slices.Contains([]string{"search", "ts", "bf", "cf"}, prefix)
}
