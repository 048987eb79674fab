package cli

import (
	"errors"
	"fmt"
	"slices"

	"clusternode/internal/admin/keyimport"
	"clusternode/internal/admin/topology"
)

// A managed service withholds commands that import and backup need. This file has the advice for that.

// adviseWithoutDump extends an error of import that was caused by a refused DUMP.
func adviseWithoutDump(s *session, err error) error {
	if !errors.Is(err, keyimport.ErrDumpRefused) {
		return err
	}
	return fmt.Errorf("%w\nSync can read keys without DUMP%s", err, syncInsteadOfImport(s))
}

// syncInsteadOfImport ends a sentence with the command that copies from the source of import. Unlike import, sync
// refuses a target with data. Its --replace deletes all of that, so import's is not carried over.
func syncInsteadOfImport(s *session) string {
	args := slices.Concat([]string{s.target(), "--from", s.o.from}, sourceFlags(&s.o), []string{"--cutover"})
	if s.o.allowMissingIndexes {
		args = append(args, "--allow-missing-indexes")
	}
	if !hasData(&s.Access, s.target()) {
		return ":" + topology.CommandLine(s.Flags, "sync", args...)
	}
	return ", but only into empty databases, and the target has keys or function libraries. The --replace of sync would delete them. " +
		"To keep them, use another cluster, a new tenant with --tenant NAME, or an empty database (see cluster-databases) " +
		"with one --map-db for each database of the source:" +
		topology.CommandLine(s.Flags, "sync", append(args, "--map-db", "0=EMPTY_DB")...)
}

// hasData reports whether a cluster is known to have keys or function libraries.
func hasData(a *topology.Access, addr string) bool {
	v, err := a.Look(addr)
	if err != nil {
		return false
	}
	defer v.Close()
	return slices.ContainsFunc(v.Alive(), func(n *topology.Node) bool {
		libraries, err := n.Conn.Do("FUNCTION", "LIST")
		return n.Keys > 0 || err == nil && len(libraries.Elems) > 0
	})
}

// adviseWithoutPSYNC extends the error of a backup whose source sends no snapshot.
func adviseWithoutPSYNC(err error, o *options, addr string) error {
	const target = "NEW_HOST:PORT"
	source := sourceFlags(&options{fromWho: o.who, fromTLS: o.tls})
	sync := topology.CommandLine(nil, "sync", slices.Concat([]string{target, "--from", addr}, source, []string{"--cutover"})...)
	restore := topology.CommandLine(nil, "restore", target, "--from", "FILE")
	return fmt.Errorf("%w\nA backup needs PSYNC. Use --user to select a user with that permission, if there is one. "+
		"A managed service has none: copy its data into an empty cluster,%s\nor export an RDB file with the service's own tools, and restore that:%s",
		err, sync, restore)
}
