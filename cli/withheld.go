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

// syncInsteadOfImport returns the command, on a line of its own, that copies from the source of import.
func syncInsteadOfImport(o *options, target string, targetFlags []string) string {
	args := slices.Concat([]string{target, "--from", o.from}, sourceFlags(o), []string{"--cutover"})
	return topology.CommandLine(targetFlags, "sync", args...)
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
