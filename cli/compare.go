package cli

import (
	"fmt"
	"slices"
	"strconv"

	"clusternode/internal/admin/compare"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
)

var compareSubcommand = subcommand{
	name: "compare", args: "SOURCE TARGET", least: 2, most: 2,
	summary: "Compare the data of two clusters or servers",
	description: `Compares keys, types, values and TTLs in all databases, function libraries, and
the definitions of search indexes.

Values are compared by content, with hash field TTLs and the consumer groups of
streams. Each side is a cluster or a standalone primary of clusternode, Redis
7.0 or later, or Valkey. The --from-* options apply to SOURCE, and the other
connection options to TARGET. --map-db 0=1 compares only database 0 of SOURCE,
with database 1 of TARGET.

Tenants are paired by name. --tenant compares only one tenant of TARGET, with
the same tenant of SOURCE, with --from-tenant, or with a standalone server.

A key that differs is read again for at least a second before it is reported.
For a conclusive result, stop or pause writes first. The exit status is 1 if
there is a difference. The first 1000 differences are listed.`,
	example: "clusternode cluster compare old.example:6379 10.0.0.4:7000",
	options: slices.Concat(sourceOptions, []string{"ttl-tolerance", "map-db", "tenant", "from-tenant", "no-functions"}),
	run:     runCompare,

	addressLast: true,
}

func runCompare(s *session) (any, error) {
	who, err := s.o.sourceCredentials()
	if err != nil {
		return nil, err
	}
	var bar *progress
	r, err := compare.Run(s.Access, compare.Options{
		Source: s.args[0], Target: s.args[1], SourceWho: who, ExplainSource: explainSourceSide, TTLTolerance: s.o.ttlTolerance,
		Databases: s.o.databases, Scope: s.o.scope, NoFunctions: s.o.noFunctions,
		Began:    func(keys int) { bar = newProgress(s.out, keys) },
		Progress: func(keys, db int) { bar.add(keys, "database "+strconv.Itoa(db)+" of both sides") },
		Found: func(text string) {
			if out := s.out; !out.json {
				bar.end()
				// The line is not wrapped, so that the key can be copied from it.
				fmt.Fprintln(out.raw, out.coloured(red, "[ERR]"), safetext.Line(text))
			}
		},
	})
	if r == nil {
		return nil, err
	}
	bar.end()
	switch {
	case err != nil:
		r.Error = safetext.HideCredentials(err.Error())
		return r, fmt.Errorf("the comparison is incomplete: %w", err)
	case r.Count > compare.MaxListed:
		return r, fmt.Errorf("found %s; the first %d are listed", errtext.Count(r.Count, "difference"), compare.MaxListed)
	case r.Count > 0:
		return r, fmt.Errorf("found %s", errtext.Count(r.Count, "difference"))
	}
	r.Equal = true
	s.out.okf("No differences in %s.", errtext.Count(r.SourceKeys, "key"))
	return r, nil
}
