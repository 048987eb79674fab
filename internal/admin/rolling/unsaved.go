package rolling

import (
	"fmt"
	"strings"

	"clusternode/internal/admin/topology"
)

// checkSaved fails if a node that has yet to restart would lose users, libraries or settings.
func (r *Restart) checkSaved(v *topology.View) error {
	if r.o.DiscardUnsaved {
		return nil
	}
	pending := v.Filter(func(n *topology.Node) bool {
		planned := r.node(n.ID)
		return n.Conn != nil && planned != nil && !planned.Skipped && !planned.Restarted
	})
	var lines []string
	for _, p := range v.UnsavedProblems(pending) {
		lines = append(lines, "- "+p.Text)
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("some changes exist only in memory:\n%s\n"+
		"If the nodes will get them in another way, or do not need them, add --discard-unsaved", strings.Join(lines, "\n"))
}

// checkKept fails if a node that could not list its unsaved changes has lost some. The other nodes still have theirs.
func (r *Restart) checkKept(v *topology.View, restarted *Node) error {
	n, err := member(v, restarted)
	if err != nil || r.o.DiscardUnsaved || n.Conn == nil {
		return err
	}
	lost := restarted.volatile.LostIn(n)
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("clients had changed the users or settings of %s, and it has restarted without %s. "+
		"Set them there again, and save them on all nodes. If the files were meant to change them, add --discard-unsaved",
		n.Addr, strings.Join(lost, ", "))
}
