package discard

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDecide(t *testing.T) {
	from := func(s Sender) Evidence { return Evidence{Path: Snapshot, Sender: &s} }
	for name, c := range map[string]struct {
		evidence Evidence
		want     Action
	}{
		"no path":                 {Evidence{}, Refuse},
		"standalone":              {Evidence{Path: Snapshot}, Retain},
		"the same history":        {Evidence{Path: Snapshot, Continues: true, Sender: &Sender{}}, Discard},
		"an empty replica":        {Evidence{Path: Snapshot, Empty: true, Sender: &Sender{WentBack: true}}, Discard},
		"a new primary":           {from(Sender{Current: true}), Retain},
		"an unknown incarnation":  {from(Sender{Chosen: true}), Wait},
		"an unconfirmed primary":  {from(Sender{Current: true, Chosen: true, Unconfirmed: true}), Wait},
		"a rolled-back primary":   {from(Sender{Current: true, RolledBack: true}), Wait},
		"a primary that forgot":   {from(Sender{Current: true, WentBack: true}), Refuse},
		"unclaimed slots":         {from(Sender{Current: true, Unclaimed: 1}), Refuse},
		"CLUSTER REPLICATE":       {from(Sender{Current: true, Unclaimed: 1, Chosen: true}), Retain},
		"a migrated slot":         {Evidence{Path: Slot, Redundant: true}, Discard},
		"a reassigned slot":       {Evidence{Path: Slot}, Retain},
		"a drained shard":         {Evidence{Path: Snapshot, Redundant: true, Sender: &Sender{Current: true}}, Discard},
		"a removed tenant":        {Evidence{Path: Tenant}, Discard},
		"a slot that came back":   {Evidence{Path: Slot, Needed: true}, Refuse},
		"a slot in a rollback":    {Evidence{Path: Slot, RolledBack: true}, Wait},
		"a slot after a rollback": {Evidence{Path: Slot, Redundant: true, OldKeys: true}, Retain},
		"a former shard's file":   {Evidence{Path: IgnoredFile}, Retain},
		"an own file":             {Evidence{Path: IgnoredFile, Needed: true, Empty: true}, Refuse},
		"a forgotten node":        {Evidence{Path: StartOver}, Retain},
		"a member":                {Evidence{Path: StartOver, Needed: true}, Refuse},
	} {
		v := Decide(c.evidence)
		require.Equal(t, c.want, v.Action, name)
		require.Equal(t, v.Allows(), v.Reason == "", name)
	}
}
