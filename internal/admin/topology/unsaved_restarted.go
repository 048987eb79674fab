package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/observe/health"
)

// changesItself has the directives that differ after a restart or an upgrade although nobody has set them.
var changesItself = []string{"replicaof", "slaveof", "import-mode", "cluster-durability", health.VersionSetting}

// LostIn describes what a node no longer has after its restart. It shows no passwords.
func (before Volatile) LostIn(n *Node) (lost []string) {
	if len(before.users) > 0 {
		if now, err := n.users(); err == nil {
			all := maps.Clone(now)
			maps.Copy(all, before.users)
			for _, name := range slices.Sorted(maps.Keys(all)) {
				if before.users[name].Canonical() != now[name].Canonical() {
					lost = append(lost, fmt.Sprintf("the state of user %q", name))
				}
			}
		}
	}
	if len(before.settings) == 0 {
		return lost
	}
	now := n.settings([]string{"*"})
	for _, name := range slices.Sorted(maps.Keys(before.settings)) {
		old, d := before.settings[name], config.Lookup(name)
		switch value, has := now[name]; {
		case !has, value == old, slices.Contains(changesItself, name):
		case d == nil, d.Sensitive() && d.Name == name: // An unknown directive may be a secret too.
			lost = append(lost, "the value of "+name)
		case d.Name == name && !d.Immutable() && !sameWords(old, value):
			lost = append(lost, fmt.Sprintf("%s %q", name, old))
		}
	}
	return lost
}

// sameWords ignores the order, in which releases print lists differently.
func sameWords(a, b string) bool {
	return slices.Equal(slices.Sorted(strings.FieldsSeq(a)), slices.Sorted(strings.FieldsSeq(b)))
}
