package datasync

import (
	"fmt"
	"strings"

	"clusternode/slots"
)

func readSlot(in *commandReader) (slots.Slot, error) {
	n, err := in.number()
	if err == nil && (n < 0 || n >= slots.Count) {
		err = fmt.Errorf("%w: slot %d is out of range", errMalformed, n)
	}
	return slots.Slot(n), err
}

// clusterCommand applies Valkey's CLUSTER FLUSHSLOT. The other replicated subcommands belong to slot migrations.
func (a *applier) clusterCommand(in *commandReader) error {
	subcommand, err := in.keyword()
	if err != nil {
		return err
	}
	if subcommand != "flushslot" {
		return fmt.Errorf("%w: the shard replicated CLUSTER %s", ErrResharded, strings.ToUpper(string(shown([]byte(subcommand)))))
	}
	slot, err := readSlot(in)
	if err != nil || !a.slots.Has(slot) {
		return err
	}
	var only slots.Set
	only.Add(slot)
	return a.flush(in, AllDatabases, &only)
}

// trimSlots checks Redis' TRIMSLOTS RANGES count first last [first last ...]. It deletes the keys of slots that the
// node does not own, and those were copied only if the shard has lost the slots since.
func (a *applier) trimSlots(in *commandReader) error {
	if err := in.discard(2); err != nil {
		return err
	}
	for in.left > 0 {
		first, err := readSlot(in)
		if err != nil {
			return err
		}
		last, err := readSlot(in)
		if err != nil {
			return err
		}
		for slot := first; slot <= last; slot++ {
			if a.slots.Has(slot) {
				return fmt.Errorf("%w: the shard has lost slot %d", ErrResharded, slot)
			}
		}
	}
	return nil
}
