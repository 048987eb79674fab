package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// A managed service withholds commands that import and backup need. This file has the advice for that.

// errDumpRefused is in the chain of the error for a source that does not allow DUMP.
var errDumpRefused = errors.New("the source refuses DUMP")

// refusesMigrate reports whether the source itself has refused MIGRATE. Each service has its own wording.
func refusesMigrate(err error) bool {
	reply, ok := strings.CutPrefix(err.Error(), "MIGRATE: ")
	return ok && !strings.HasPrefix(reply, client.TargetReplied) && (strings.HasPrefix(reply, "ERR ") || strings.HasPrefix(reply, "NOPERM"))
}

// checkDump fails if the keys must pass through this tool and the source refuses DUMP. It changes nothing.
func checkDump(source *client.Conn, relayed bool) error {
	_, err := source.Do("DUMP", "clusternode:probe")
	reply := client.ErrorReply(err)
	if reply == "" {
		return err
	}
	onlyThisKey := strings.Contains(reply, "permissions to access")
	if !client.IsForbidden(reply) || onlyThisKey {
		return nil
	}
	if !relayed {
		_, err := source.Do("MIGRATE", "", "0", "", "0", "1", "KEYS") // Without keys, it connects to nothing.
		if !client.IsForbidden(client.ErrorReply(err)) {
			return nil
		}
	}
	reply, _, _ = strings.Cut(reply, "; ") // The advice after that names the options of the target.
	return fmt.Errorf("%w: %.200s", errDumpRefused, reply)
}

// adviseWithoutDump extends an error of import that was caused by a refused DUMP.
func adviseWithoutDump(s *session, err error) error {
	if !errors.Is(err, errDumpRefused) {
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
