package topology

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
	"clusternode/internal/overview"
	"clusternode/internal/storage/archive/format"
	"clusternode/slots"
)

// Archive is what check and the dashboard show of the continuous backup.
type Archive = overview.Archive

// nodeArchive is a node's INFO archive.
type nodeArchive struct {
	known           bool   // the node has answered
	url, encryption string // "" if the archive is off
	point, age      int64  // in milliseconds; point is 0 if there is none
	storeIDs        []string
}

func (n *Node) archive() nodeArchive {
	info := n.infoSection("archive")
	return nodeArchive{
		known: info != "" || n.infoSection("cluster") != "",
		url:   client.InfoField(info, "archive_url"), encryption: client.InfoField(info, "archive_encryption"),
		storeIDs: strings.Fields(client.InfoField(info, "archive_store_id")),
		point:    client.InfoNumber(info, "archive_restore_point_ms"), age: client.InfoNumber(info, "archive_restore_point_age_ms"),
	}
}

// Archive describes the continuous backup, and warns of nodes whose directives differ. It returns nil if no node archives.
func (v *View) Archive() (*Archive, []Problem) {
	nodes := v.Filter(func(n *Node) bool { return n.Conn != nil && !n.Witness })
	replies := make([]nodeArchive, len(nodes))
	_ = v.Each(nodes, func(n *Node) error { // a node that does not answer stays unknown
		replies[slices.Index(nodes, n)] = n.archive()
		return nil
	})
	archives := map[*Node]nodeArchive{}
	var model *Node // has the most common directives, and then the most common store
	most := []int{0, 0}
	for i, a := range replies {
		archives[nodes[i]] = a
		votes := []int{0, 0}
		for _, b := range replies {
			if a.url != "" && a.url == b.url && a.encryption == b.encryption {
				votes[0]++
			}
			if len(a.storeIDs) > 0 && !format.OtherStore(a.storeIDs, b.storeIDs) {
				votes[1]++
			}
		}
		if slices.Compare(votes, most) > 0 {
			model, most = nodes[i], votes
		}
	}
	if model == nil {
		return nil, nil
	}
	return v.restorePoint(archives[model].url, archives), v.archiveWarnings(model, archives)
}

// restorePoint finds the latest time that all shards can restore from url. The ages come from the nodes, so this machine's
// clock does not matter.
func (v *View) restorePoint(url string, archives map[*Node]nodeArchive) *Archive {
	var oldest nodeArchive
	var without []*Node
	var covered slots.Set
	var storeIDs []string
	separate := false
	for _, n := range v.Filter(func(n *Node) bool { return !n.Replica() && !n.Slots.Empty() }) {
		a := archives[n]
		if a.url != url || a.point == 0 {
			without = append(without, n)
			continue
		}
		separate = separate || format.OtherStore(storeIDs, a.storeIDs)
		if len(storeIDs) == 0 {
			storeIDs = a.storeIDs
		}
		covered.Union(&n.Slots)
		if a.age >= oldest.age {
			oldest = a
		}
	}
	out := &Archive{URL: url}
	switch {
	case separate:
		out.Text = fmt.Sprintf("There is no restore point in %s, because the primaries write to separate stores.", url)
	case covered.Len() == slots.Count:
		out.RestorePoint, out.Age = oldest.point, &oldest.age
		out.Text = fmt.Sprintf("The latest restore point in %s is %v old (%s).", url,
			(time.Duration(oldest.age) * time.Millisecond).Round(100*time.Millisecond), time.UnixMilli(oldest.point).UTC().Format(time.RFC3339))
	case len(without) > 0:
		out.Text = fmt.Sprintf("No restore point in %s is known for %s.", url, names(without))
	default:
		out.Text = fmt.Sprintf("No restore point in %s is known for the slots that have no owner.", url)
	}
	return out
}

// archiveWarnings advises no CONFIG SET, because a URL without the endpoint, credentials and key that belong to it could
// send unencrypted data to the wrong store.
func (v *View) archiveWarnings(model *Node, archives map[*Node]nodeArchive) (out []Problem) {
	want, version := archives[model], v.Shared().Version
	warn := func(text string, differs func(nodeArchive) bool) {
		others := v.Filter(func(n *Node) bool { return archives[n].known && !n.behind(version) && differs(archives[n]) })
		if len(others) > 0 {
			out = append(out, Problem{health.ArchiveDiffers, fmt.Sprintf(text, model.Addr, names(others)) +
				" Give all nodes the same archive directives. To compare them, run:" + v.Command("call", "CONFIG", "GET", "archive-*")})
		}
	}
	warn("the archive is on for %s, but not for %s. A shard has no backup while such a node is its primary. Releases before 0.4.0 need an upgrade.",
		func(a nodeArchive) bool { return a.url == "" })
	warn("%s has another archive-url than %s. A restore needs all shards in one archive.",
		func(a nodeArchive) bool { return a.url != "" && a.url != want.url })
	warn("%s has another archive-encryption-key than %s. A restore needs a private key for each node, and a node without a key does not encrypt.",
		func(a nodeArchive) bool { return a.url != "" && a.encryption != want.encryption })
	separate := v.Filter(func(n *Node) bool {
		return archives[n].url == want.url && format.OtherStore(archives[n].storeIDs, want.storeIDs)
	})
	if len(separate) > 0 {
		out = append(out, Problem{health.ArchiveDiffers, fmt.Sprintf("%s and %s do not see the same objects in %s. A restore needs all shards in one store. "+
			"Mount the same directory on all nodes, or give them the same archive-endpoint. They then upload new base snapshots by themselves.",
			model.Addr, names(separate), want.url)})
	}
	return out
}
