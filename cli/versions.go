package cli

import (
	"cmp"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
)

// build identifies the program that a node runs.
type build struct {
	Server  string `json:"server,omitempty"`
	Version string `json:"version,omitempty"`
	Commit  string `json:"commit,omitempty"` // ends in "-dirty" if the source had uncommitted changes
}

// buildOf reads INFO server. Valkey and clusternode also report a redis_version, so Redis comes last.
func buildOf(info string) (b build) {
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

func (b build) String() string {
	if b.Commit == "" {
		return b.Server + " " + b.Version
	}
	return b.Server + " " + b.Version + " (" + b.Commit + ")"
}

// describeBuilds returns one sentence for each version in the cluster, or none if no node reports its version.
func (v *view) describeBuilds() (lines []string) {
	var builds []build
	addrs := map[build][]string{}
	for _, n := range v.nodes {
		if b := v.builds[n]; b.Version != "" {
			builds, addrs[b] = append(builds, b), append(addrs[b], n.addr)
		}
	}
	slices.SortFunc(builds, func(a, b build) int { return cmp.Compare(a.String(), b.String()) })
	for _, b := range slices.Compact(builds) {
		if len(addrs[b]) == len(v.nodes) {
			return []string{"All nodes run " + b.String() + "."}
		}
		lines = append(lines, b.String()+" runs on "+strings.Join(addrs[b], " ")+".")
	}
	return lines
}
