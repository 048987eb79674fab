package indexes

import (
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// prerequisites says what a cluster lacks to store search indexes. The zero value lacks nothing.
type prerequisites struct {
	addr     string
	noSecret bool
	noVoters bool
}

// readPrerequisites asks a node of the target. Another server than clusternode, a standalone server, and a node that
// refuses the questions are not known to lack anything.
func readPrerequisites(conn *client.Conn) (prerequisites, error) {
	info, err := conn.Text("INFO", "cluster")
	voters := client.InfoField(info, "cluster_voters_state")
	p := prerequisites{addr: conn.Addr, noVoters: voters == "off"}
	if voters != "" {
		info, err = conn.Text("CLUSTER", "INFO")
		method := client.InfoField(info, "cluster_bus_authentication")
		p.noSecret = method == "none" || method == "local" || method == "password"
	}
	if isRefusal(err) {
		return p, nil
	}
	return p, err
}

// refusal is the reason why no index can be created, or "".
func (p prerequisites) refusal() string {
	var lacks []string
	if p.noSecret {
		lacks = append(lacks, "no cluster-secret")
	}
	if p.noVoters {
		lacks = append(lacks, "no fixed voters")
	}
	if len(lacks) == 0 {
		return ""
	}
	return "the target cluster has " + strings.Join(lacks, " and ")
}

// AdviseTarget returns lines with the commands that prepare a cluster for search indexes, or "" if none are known to
// be needed. flags are the connection options.
func AdviseTarget(conn *client.Conn, flags []string) (text string) {
	p, _ := readPrerequisites(conn) // The advice only extends another error.
	if p.noSecret {
		text += "\nSearch indexes need a cluster-secret. Write a long random one to FILE, and run:" +
			topology.CommandLine(flags, "rotate-secret", p.addr, "--new-file", "FILE") +
			topology.CommandLine(flags, "rotate-secret", p.addr, "--new-file", "FILE", "--finish")
	}
	if p.noVoters {
		text += "\nSearch indexes need fixed voters. When the cluster has at least 3 nodes, run:" +
			topology.CommandLine(flags, "voters", p.addr, "set", "3")
	}
	return text
}
