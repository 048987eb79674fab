package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/slots"
)

// settle waits until every node says that the cluster is ok, and all agree.
func (v *view) settle(s *access) error {
	began, reminded := time.Now(), false
	return s.await(settleLimit, func() error {
		err := v.unsettled()
		if err != nil && time.Since(began) > 10*pollEvery {
			if !reminded {
				// Redis tells news to one node a second. A node that is introduced again tells all at once.
				reminded = true
				if err := v.introduce(v.alive()); err != nil {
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
func (v *view) remember() error {
	if err := v.each(v.alive(), (*node).refresh); err != nil {
		return err
	}
	return v.each(v.primaries(), func(n *node) error {
		forgotten := v.agreed(n)
		for _, l := range n.peers {
			forgotten.Subtract(&l.Slots)
		}
		if !forgotten.Empty() {
			// If it has learnt of an owner since, that is an error, and the next look sees it.
			_, _ = n.conn.Do(append([]string{"CLUSTER", "ADDSLOTS"}, slotWords(&forgotten)...)...)
		}
		return nil
	})
}

// agreed are the slots that all other nodes call the node's own.
func (v *view) agreed(n *node) slots.Set {
	var all slots.Set
	first := true
	for _, o := range v.alive() {
		if o == n {
			continue
		}
		i := slices.IndexFunc(o.peers, func(l line) bool { return l.ID == n.ID })
		if i < 0 {
			return slots.Set{}
		}
		if first {
			all, first = o.peers[i].Slots, false
			continue
		}
		missing := all
		missing.Subtract(&o.peers[i].Slots)
		all.Subtract(&missing)
	}
	return all
}

// up is an error if the node does not serve.
func (n *node) up() error {
	info, err := n.conn.Text("CLUSTER", "INFO")
	if err == nil && !strings.Contains(info, "cluster_state:ok") {
		err = fmt.Errorf("%s does not report cluster_state:ok yet", n.addr)
	}
	return err
}

func (v *view) unsettled() error {
	err := v.each(v.alive(), func(n *node) error {
		err := n.up()
		if err == nil {
			err = n.refresh()
		}
		for _, l := range n.peers {
			if err == nil && l.has("handshake") {
				err = fmt.Errorf("%s has not completed a handshake with another node yet", n.addr)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return v.disagreement()
}

func (v *view) disagreement() error {
	if views := v.opinions(); len(views) > 1 {
		return fmt.Errorf("the nodes do not agree on the configuration yet. These groups differ: %s", strings.Join(views, " | "))
	}
	return nil
}
