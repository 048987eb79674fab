package transfer

import (
	"strings"

	"clusternode/resp"
)

// targetError precedes the error with which the target has answered a command of the migration.
const targetError = "The target replied with an error: "

// recordFailure adds a migration that has failed or was canceled to CLUSTER EVENTS. The cluster bus reports successes.
func (s *Slots) recordFailure(m *SlotMigration, why string) {
	s.node.Record(s.node.View().MigrationEnded(m.name, m.source, m.target, &m.slots, why == cancelledByUser, failureCause(why)))
}

// failureCause turns the message of a migration into a sentence without user data.
func failureCause(why string) string {
	if why == cancelledByUser {
		return "CLUSTER CANCELSLOTMIGRATIONS or CLUSTER MIGRATION CANCEL was run."
	}
	if strings.Contains(why, "NOPERM") { // it names the user, and perhaps a key
		return "The ACL user of the source lacks a permission on the target."
	}
	// An error about a command may quote its key or its arguments.
	if reply, ok := strings.CutPrefix(why, targetError); ok && !strings.HasPrefix(reply, ImportEnded) && reply != resp.ErrOOM {
		code, _, _ := strings.Cut(reply, " ")
		return "The target rejected a command with " + code + ". CLUSTER GETSLOTMIGRATIONS on the source shows the error."
	}
	if why == "" {
		return "The cause is not known."
	}
	return strings.ToUpper(why[:1]) + strings.TrimSuffix(why[1:], ".") + "."
}
