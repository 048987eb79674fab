package topology

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/slots"
)

// Settle waits until every node says that the cluster is ok, and all agree.
func (v *View) Settle(s *Access) error {
	began, reminded := time.Now(), false
	return s.Await(SettleLimit, func() error {
		err := v.Unsettled()
		if err != nil && time.Since(began) > 10*PollEvery {
			if !reminded {
				// Redis tells news to one node a second. A node that is introduced again tells all at once.
				reminded = true
				if err := v.Introduce(v.Alive()); err != nil {
					return err
				}
			}
			if err := v.remember(); err != nil {
				return err
			}
		}
		return err
	})
}

// remember gives primaries back what they have forgotten: slots that are nobody's for them, and theirs for all others. With Redis 7.0 that
// happens once in some hundred moves, when an old message of the former owner comes after SETSLOT. Nobody else would ever tell them.
func (v *View) remember() error {
	if err := v.Each(v.Alive(), (*Node).Refresh); err != nil {
		return err
	}
	return v.Each(v.Primaries(), func(n *Node) error {
		forgotten := v.agreed(n)
		for _, l := range n.Peers {
			forgotten.Subtract(&l.Slots)
		}
		if !forgotten.Empty() {
			// If it has learnt of an owner since, that is an error, and the next look sees it.
			_, _ = n.Conn.Do(append([]string{"CLUSTER", "ADDSLOTS"}, SlotWords(&forgotten)...)...)
		}
		return nil
	})
}

// agreed are the slots that all other nodes call the node's own.
func (v *View) agreed(n *Node) slots.Set {
	var all slots.Set
	first := true
	for _, o := range v.Alive() {
		if o == n {
			continue
		}
		i := slices.IndexFunc(o.Peers, func(l Line) bool { return l.ID == n.ID })
		if i < 0 {
			return slots.Set{}
		}
		if first {
			all, first = o.Peers[i].Slots, false
			continue
		}
		missing := all
		missing.Subtract(&o.Peers[i].Slots)
		all.Subtract(&missing)
	}
	return all
}

// Up is an error if the node does not serve.
func (n *Node) Up() error {
	info, err := n.Conn.Text("CLUSTER", "INFO")
	if err == nil && !strings.Contains(info, "cluster_state:ok") {
		err = fmt.Errorf("%s does not report cluster_state:ok yet", n.Addr)
	}
	return err
}

// Unsettled says why the nodes do not all serve and agree yet.
func (v *View) Unsettled() error {
	err := v.Each(v.connected(), func(n *Node) error {
		err := n.Up()
		if err == nil {
			err = n.Refresh()
		}
		for _, l := range n.Peers {
			if err == nil && l.Has("handshake") {
				err = fmt.Errorf("%s has not completed a handshake with another node yet", n.Addr)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return v.Disagreement()
}

func (v *View) Disagreement() error {
	if views := v.opinions(); len(views) > 1 {
		return fmt.Errorf("the nodes do not agree on the configuration yet. These groups differ: %s", strings.Join(views, " | "))
	}
	return nil
}
