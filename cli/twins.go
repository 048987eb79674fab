package cli

import (
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// twins looks at the keys of a slot that MIGRATE refused, because the target has them, too. Where both values are equal one goes. That is the
// target's while the source serves the slot: clients may have changed the source's since, or its time to live, which DUMP does not show.
// Where the values differ both stay, and the error names them.
func (m *mover) twins(from, to *topology.Node, slot slots.Slot) error {
	if err := from.Refresh(); err != nil {
		return err
	}
	serves := from.Slots.Has(slot)
	keys, err := from.Conn.Do("CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(slot)), strconv.Itoa(1<<30))
	if err != nil {
		return err
	}
	var differ []string
	for _, k := range keys.Elems {
		here, err := askingFor(from, "DUMP", k.Str)
		if err != nil {
			return err
		}
		there, err := askingFor(to, "DUMP", k.Str)
		if err != nil {
			return err
		}
		switch there {
		case "": // it can still move
		case here:
			if serves {
				err = m.sendKeys(from, to, []resp.Value{k}, true)
			} else {
				_, err = askingFor(from, "DEL", k.Str)
			}
			if err != nil {
				return err
			}
		default:
			differ = append(differ, strconv.Quote(k.Str))
		}
	}
	if len(differ) > 0 {
		advice := fmt.Sprintf("clients see the values on %[1]s. To keep them, send ASKING and then DEL for each key to %[2]s, and run fix again. "+
			"To overwrite them with the values on %[2]s, run fix with --replace", to.Addr, from.Addr)
		if serves {
			advice = fmt.Sprintf("clients see the values on %s. To keep them, run fix with --replace", from.Addr)
		}
		return fmt.Errorf("%s with different values on the two nodes: %s; %s", errtext.Count(len(differ), "key"), strings.Join(differ[:min(len(differ), 10)], " "), advice)
	}
	return nil
}

// askingFor runs a command on a node that may hold the slot on its way only.
func askingFor(n *topology.Node, args ...string) (string, error) {
	replies, err := n.Conn.All([]string{"ASKING"}, args)
	if err != nil {
		return "", err
	}
	return replies[1].Str, nil
}
