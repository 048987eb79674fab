package cli

import (
	"fmt"
	"strconv"
	"strings"

	"clusternode/resp"
	"clusternode/slots"
)

// twins looks at the keys of a slot that MIGRATE refused, because the target has them, too. Where both values are equal one goes. That is the
// target's while the source serves the slot: clients may have changed the source's since, or its time to live, which DUMP does not show.
// Where the values differ both stay, and the error names them.
func (m *mover) twins(from, to *node, slot slots.Slot) error {
	if err := from.refresh(); err != nil {
		return err
	}
	serves := from.Slots.Has(slot)
	keys, err := from.conn.Do("CLUSTER", "GETKEYSINSLOT", strconv.Itoa(int(slot)), strconv.Itoa(1<<30))
	if err != nil {
		return err
	}
	var differ []string
	for _, k := range keys.Elems {
		here, err := from.askingFor("DUMP", k.Str)
		if err != nil {
			return err
		}
		there, err := to.askingFor("DUMP", k.Str)
		if err != nil {
			return err
		}
		switch there {
		case "": // it can still move
		case here:
			if serves {
				err = m.sendKeys(from, to, []resp.Value{k}, true)
			} else {
				_, err = from.askingFor("DEL", k.Str)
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
			"To overwrite them with the values on %[2]s, run fix with --replace", to.addr, from.addr)
		if serves {
			advice = fmt.Sprintf("clients see the values on %s. To keep them, run fix with --replace", from.addr)
		}
		return fmt.Errorf("%s with different values on the two nodes: %s; %s", count(len(differ), "key"), strings.Join(differ[:min(len(differ), 10)], " "), advice)
	}
	return nil
}

// askingFor runs a command on a node that may hold the slot on its way only.
func (n *node) askingFor(args ...string) (string, error) {
	replies, err := n.conn.All([]string{"ASKING"}, args)
	if err != nil {
		return "", err
	}
	return replies[1].Str, nil
}
