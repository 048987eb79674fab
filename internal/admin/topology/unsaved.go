package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/observe/health"
)

// A node compares its users and settings with its files, and lists the differences in INFO unsaved. Redis, Valkey and
// 0.6.0 do not. Their command statistics show only whether anything was changed, and whether it was ever saved.

// unsaved is what a restart of one node would lose. Each field is a text for the user, or "".
type unsaved struct{ users, settings, libraries string }

// UnsavedProblems lists the users, settings and function libraries that exist only in the memory of some nodes.
func (v *View) UnsavedProblems(nodes []*Node) (found []Problem) {
	all := make([]unsaved, len(nodes))
	_ = v.Each(nodes, func(n *Node) error { // A node that does not tell has no findings.
		all[slices.Index(nodes, n)] = v.unsavedOn(n)
		return nil
	})
	report := func(part func(unsaved) string, advice func([]*Node) string) {
		holders := map[string][]*Node{}
		for i, n := range nodes {
			if what := part(all[i]); what != "" {
				holders[what] = append(holders[what], n)
			}
		}
		for _, what := range slices.Sorted(maps.Keys(holders)) {
			text := fmt.Sprintf("a restart of %s would lose %s. %s", names(holders[what]), what, advice(holders[what]))
			found = append(found, Problem{health.Unsaved, text})
		}
	}
	report(func(u unsaved) string { return u.users }, func(on []*Node) string {
		if on[0].settings([]string{"aclfile"})["aclfile"] != "" {
			return "To save the users, run:" + v.commandFor(on, "ACL", "SAVE")
		}
		return v.rewriteAdvice(on)
	})
	report(func(u unsaved) string { return u.settings }, v.rewriteAdvice)
	report(func(u unsaved) string { return u.libraries }, func([]*Node) string {
		return "Neither a replica nor a data file has them. Add a replica, or set appendonly yes."
	})
	return found
}

func (v *View) rewriteAdvice(on []*Node) string {
	if client.InfoField(on[0].infoSection("server"), "config_file") == "" {
		return "Without a configuration file, these changes must be added to the command line."
	}
	return "Add these changes to the configuration files, or to a command line that overrides them. " +
		"If the files have no edits that wait for a restart, you can instead run:" + v.commandFor(on, "CONFIG", "REWRITE")
}

func (v *View) commandFor(nodes []*Node, args ...string) (text string) {
	if len(nodes) == len(v.Nodes) {
		return v.Command("call", args...)
	}
	for _, n := range nodes {
		text += v.nodeCommand(n, args...)
	}
	return text
}

func (v *View) unsavedOn(n *Node) (u unsaved) {
	list := func(what string, names []string) string {
		if len(names) == 0 {
			return ""
		}
		return what + " (" + safetext.Line(strings.Join(names, " ")) + ")"
	}
	if info, tells := n.unsavedInfo(); tells {
		u.users = list("changes of ACL users", strings.Fields(client.InfoField(info, "unsaved_users")))
		settings, _ := UnsavedSettings(info)
		u.settings = list("changes of settings", slices.DeleteFunc(settings, n.isRefusal))
	} else if n.changedUsers() && !n.mayHaveSavedUsers() {
		users, _ := n.users() // The statistics are reason enough.
		names := slices.Sorted(maps.Keys(users))
		u.users = cmp.Or(list("changes of ACL users that no command has saved", names), "changes of ACL users")
	}
	hasCopy := n.Replica() || len(v.liveReplicasOf(n)) > 0
	if hasCopy || v.Shared().Libraries > 0 {
		return u
	}
	if client.InfoNumber(n.infoSection("memory"), "number_of_libraries") > 0 && n.SavesNothing() {
		libraries, _ := n.Libraries()
		u.libraries = list("function libraries", slices.Sorted(maps.Keys(libraries)))
	}
	return u
}

// isRefusal reports whether a directive has the value with which sync closes a source. Nobody should save that value.
func (n *Node) isRefusal(name string) bool {
	if name != health.RefusalSetting {
		return false
	}
	_, cutOver := health.WithoutRefusal(n.settings([]string{name})[name])
	return cutOver
}

func (n *Node) unsavedInfo() (info string, tells bool) {
	info = n.infoSection("unsaved")
	_, tells = UnsavedSettings(info)
	return info, tells
}

// UnsavedSettings returns the directives in a reply to INFO unsaved, and whether the server has that section.
func UnsavedSettings(info string) (names []string, tells bool) {
	return strings.Fields(client.InfoField(info, "unsaved_settings")), strings.Contains(info, "# Unsaved")
}

// SavesNothing reports whether the node is known to have neither an AOF nor save points.
func (n *Node) SavesNothing() bool {
	values := n.settings([]string{"appendonly", "save"})
	return values["appendonly"] == "no" && values["save"] == ""
}

// hasRun reports whether one of the commands has succeeded since the node's statistics were reset.
func (n *Node) hasRun(commands ...string) bool {
	info := n.infoSection("commandstats")
	return slices.ContainsFunc(commands, func(name string) bool {
		stats := client.InfoField(info, "cmdstat_"+name)
		return client.InfoPart(stats, "calls") > client.InfoPart(stats, "failed_calls")
	})
}

func (n *Node) changedUsers() bool {
	const shared = "cluster-shared-users"
	return n.hasRun("acl|setuser", "acl|deluser") && n.settings([]string{shared})[shared] != "yes"
}

func (n *Node) mayHaveSavedUsers() bool {
	if n.settings([]string{"aclfile"})["aclfile"] != "" {
		return n.hasRun("acl|save", "acl|load")
	}
	return n.hasRun("config|rewrite")
}

// Volatile has the users and settings that clients may have changed on a node that cannot tell which are saved.
type Volatile struct {
	users    userSet
	settings map[string]string
}

// ReadVolatile precedes a restart. The result is empty for a node that lists its unsaved changes itself.
func (n *Node) ReadVolatile() (before Volatile) {
	if _, tells := n.unsavedInfo(); tells {
		return before
	}
	if n.changedUsers() {
		before.users, _ = n.users() // What the node withholds cannot be compared.
	}
	if n.hasRun("config|set") && !n.hasRun("config|rewrite") {
		before.settings = n.settings([]string{"*"})
		// Any CONFIG SET counts, even one of sync. A default that is gone after the restart shows an edit of the file.
		maps.DeleteFunc(before.settings, func(name, value string) bool {
			d := config.Lookup(name)
			return d != nil && value == d.Default()
		})
	}
	return before
}
