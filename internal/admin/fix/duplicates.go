package fix

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/compare"
	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// resolveDuplicates handles the keys of a slot that exist on both nodes, which make MIGRATE fail with BUSYKEY.
//
// If the values are equal, one copy is removed. While the source owns the slot, its copy replaces the target's, because
// clients may have changed it since the comparison, and DUMP does not show a changed TTL. Otherwise, the source's copy
// is deleted. If the values differ, both stay, and the error names the keys.
func resolveDuplicates(migrate reshard.Migrate, from, to *topology.Node, slot slots.Slot) error {
	if err := from.Refresh(); err != nil {
		return err
	}
	sourceOwnsSlot := from.Slots.Has(slot)
	keys, err := from.Conn.Do("CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(slot)), strconv.Itoa(1<<30))
	if err != nil {
		return err
	}
	migrate.Replace = true
	var differ []string
	for _, k := range keys.Elems {
		sourceValue, err := doAsking(from, "DUMP", k.Str)
		if err != nil {
			return err
		}
		targetValue, err := doAsking(to, "DUMP", k.Str)
		if err != nil {
			return err
		}
		same := targetValue == sourceValue
		if !same && targetValue != "" {
			if same, err = compare.SameValue(context.Background(), from.Conn, to.Conn, k.Str); err != nil {
				return err
			}
		}
		switch {
		case targetValue == "": // The target lacks the key, so the next MIGRATE moves it.
		case same:
			if sourceOwnsSlot {
				err = migrate.Send(from, to, []resp.Value{k})
			} else {
				_, err = doAsking(from, "DEL", k.Str)
			}
			if err != nil {
				return err
			}
		default:
			differ = append(differ, strconv.Quote(k.Str))
		}
	}
	if len(differ) > 0 {
		return conflictError(differ, from, to, sourceOwnsSlot)
	}
	return nil
}

// conflictError names the first keys whose values differ, and says how to keep either value.
func conflictError(quotedKeys []string, from, to *topology.Node, sourceOwnsSlot bool) error {
	const listed = 10
	advice := fmt.Sprintf("clients see the values on %[1]s. "+
		"To keep them, send ASKING and then DEL for each key to %[2]s, and run fix again. "+
		"To overwrite them with the values on %[2]s, run fix with --replace", to.Addr, from.Addr)
	if sourceOwnsSlot {
		advice = fmt.Sprintf("clients see the values on %s. To keep them, run fix with --replace", from.Addr)
	}
	return fmt.Errorf("%s with different values on the two nodes: %s; %s",
		errtext.Count(len(quotedKeys), "key"), strings.Join(quotedKeys[:min(len(quotedKeys), listed)], " "), advice)
}

// doAsking runs a command after ASKING, so that it also works on a node that only imports the slot.
func doAsking(n *topology.Node, args ...string) (string, error) {
	replies, err := n.Conn.All([]string{"ASKING"}, args)
	if err != nil {
		return "", err
	}
	return replies[1].Str, nil
}
