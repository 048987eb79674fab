package topology

import (
	"cmp"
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
	return lines
}
