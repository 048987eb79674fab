package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
	"clusternode/slots"
)

// archiveRestoreAdvice says how to refill lost slots from the archive. It is "" if no reachable node archives.
// The slots must not have their new owners yet, because the command selects their last data before the present.
func (v *View) archiveRestoreAdvice(lost *slots.Set) string {
	mode := []string{"--missing-only"}
	if lost.Len() == slots.Count { // The function libraries are lost too, and --missing-only would leave them out.
		mode = []string{"--resume", "--no-shared"}
	}
	command, missing := v.archiveRestore(lost, mode...)
	if command == "" {
		return ""
	}
	return fmt.Sprintf("No reachable node has keys of %s. To refill only those from the archive, run this after the repair%s:%s",
		errtext.Count(lost.Len(), "uncovered slot"), missing, command)
}

// LostWritesAdvice says how to restore the archived keys that a replica lacks if it is promoted without its primary. It is ""
// if no reachable node archives. The replica must not be promoted yet, because later restore points have only its data.
func (v *View) LostWritesAdvice(replica *Node) string {
	at := slices.IndexFunc(v.Nodes, func(p *Node) bool { return p.ID == replica.Primary && !p.Slots.Empty() })
	if at < 0 || replica.Info != nil { // the monitor has no connection for CONFIG GET
		return ""
	}
	command, missing := v.archiveRestore(&v.Nodes[at].Slots, "--missing-only")
	if command == "" {
		return ""
	}
	return fmt.Sprintf("The archive may have writes that %s has not received. To restore the keys that it lacks, run this after the promotion%s:%s",
		replica.Addr, missing, command)
}

// archiveRestore returns the command that restores the last data of some slots before the present, or "" if no reachable node
// archives. missing names the options that the operator has to add.
func (v *View) archiveRestore(lost *slots.Set, mode ...string) (command, missing string) {
	n, info := v.archivingNode()
	if n == nil {
		return "", ""
	}
	configured := n.directive("archive-url")
	url := cmp.Or(configured, strings.ReplaceAll(client.InfoField(info, "archive_url"), "%3D", "="))
	args := []string{"--from", url}
	add := func(option, value string) {
		if value != "" {
			args = append(args, option, value)
		}
	}
	if strings.HasPrefix(url, "s3:") {
		add("--s3-endpoint", n.directive("archive-endpoint"))
		add("--s3-region", n.directive("archive-region"))
	}
	add("--lineage", client.InfoField(info, "archive_lineage"))
	add("--at", "before:"+units.FormatTime(v.earliestClock()))
	if lost.Len() < slots.Count {
		add("--slots", strings.ReplaceAll(lost.String(), " ", ","))
	}
	if configured == "" && strings.HasPrefix(url, "s3:") {
		missing = ", with --s3-endpoint and --s3-region if the nodes set archive-endpoint and archive-region (CONFIG GET was refused)"
	}
	if client.InfoField(info, "archive_encryption") != "none" {
		missing += ", and add --identity with the file of the private key"
	}
	return v.Command("restore", append(args, mode...)...), missing
}

// ArchiveLocation returns archive-url, archive-endpoint and archive-region of the nodes, and the cluster's lineage.
// url is "" if no reachable node archives, or if the user may not run CONFIG GET.
func (v *View) ArchiveLocation() (url, endpoint, region, lineage string) {
	n, info := v.archivingNode()
	if n == nil {
		return "", "", "", ""
	}
	url = n.directive("archive-url")
	if strings.HasPrefix(url, "s3:") {
		endpoint, region = n.directive("archive-endpoint"), n.directive("archive-region")
	}
	return url, endpoint, region, client.InfoField(info, "archive_lineage")
}

// archivingNode returns a node with the most common archive-url and lineage, and its INFO archive. It may return nil.
func (v *View) archivingNode() (best *Node, bestInfo string) {
	votes, most := map[[2]string]int{}, -1
	for _, n := range v.Alive() {
		info := n.infoSection("archive")
		url, lineage := client.InfoField(info, "archive_url"), client.InfoField(info, "archive_lineage")
		key := [2]string{url, lineage}
		if lineage != "" { // A node without slots has none.
			votes[key]++
		}
		if url != "" && votes[key] > most {
			best, bestInfo, most = n, info, votes[key]
		}
	}
	return best, bestInfo
}

// directive returns "" if the node refuses CONFIG GET.
func (n *Node) directive(name string) string {
	reply, err := n.Conn.Do("CONFIG", "GET", name)
	if err != nil || len(reply.Elems) != 2 {
		return ""
	}
	return string(reply.Elems[1].Str)
}

// earliestClock returns a time that has passed on all reachable nodes, whose clocks date the restore points.
func (v *View) earliestClock() (earliest time.Time) {
	for _, n := range v.Alive() {
		micros, err := strconv.ParseInt(client.InfoField(n.infoSection("server"), "server_time_usec"), 10, 64)
		if now := time.UnixMicro(micros); err == nil && (earliest.IsZero() || now.Before(earliest)) {
			earliest = now
		}
	}
	return cmp.Or(earliest, time.Now())
}
