package topology

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
)

// Build identifies the program that a node runs.
type Build struct {
	Server  string `json:"server,omitempty"`
	Version string `json:"version,omitempty"`
	Commit  string `json:"commit,omitempty"` // ends in "-dirty" if the source had uncommitted changes
}

// buildOf reads INFO server. Valkey and clusternode also report a redis_version, so Redis comes last.
func buildOf(info string) (b Build) {
	for _, server := range []string{"clusternode", "valkey", "redis"} {
		if version := client.InfoField(info, server+"_version"); version != "" {
			b.Server, b.Version = server, version
			break
		}
	}
	if commit := client.InfoField(info, "redis_git_sha1"); strings.Trim(commit, "0") != "" {
		b.Commit = commit
		if client.InfoField(info, "redis_git_dirty") == "1" {
			b.Commit += "-dirty"
		}
	}
	return b
}

func (b Build) String() string {
	if b.Commit == "" {
		return b.Server + " " + b.Version
	}
	return b.Server + " " + b.Version + " (" + b.Commit + ")"
}

// DescribeBuilds returns one sentence for each version in the cluster, or none if no node reports its version.
func (v *View) DescribeBuilds() (lines []string) {
	var builds []Build
	addrs := map[Build][]string{}
	for _, n := range v.Nodes {
		if b := v.Builds[n]; b.Version != "" {
			builds, addrs[b] = append(builds, b), append(addrs[b], n.Addr)
		}
	}
	slices.SortFunc(builds, func(a, b Build) int { return cmp.Compare(a.String(), b.String()) })
	for _, b := range slices.Compact(builds) {
		if len(addrs[b]) == len(v.Nodes) {
			return []string{"All nodes run " + b.String() + "."}
		}
		lines = append(lines, b.String()+" runs on "+strings.Join(addrs[b], " ")+".")
	}
	if err := v.MixedReleases(); err != nil {
		lines = append(lines, err.Error()+".")
	}
	return lines
}

// MixedReleases fails if some members refuse others for their release. Call ReadZones first.
func (v *View) MixedReleases() error { return mixesReleases(v.Nodes, v.Builds) }

var before060, upTo060 = regexp.MustCompile(`^0\.[1-5]\.`), regexp.MustCompile(`^0\.[1-6]\.`)

// mixesReleases fails if some of the nodes refuse others for their release.
func mixesReleases(nodes []*Node, builds map[*Node]Build) error {
	var refused, refusing *Node
	for _, n := range nodes {
		switch b := builds[n]; {
		case b.Server != "clusternode":
		case before060.MatchString(b.Version):
			refused = n
		case !upTo060.MatchString(b.Version):
			refusing = n
		}
	}
	if refused == nil || refusing == nil {
		return nil
	}
	return fmt.Errorf("%s runs %s, which cannot be in one cluster with %s on %s. "+
		"Upgrade all nodes to 0.6.0 first, or stop all nodes and start them with the new release",
		refused.Addr, builds[refused].Version, builds[refusing].Version, refusing.Addr)
}
