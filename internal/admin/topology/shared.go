package topology

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
)

// The shared settings that turn the sharing of users and of function libraries on.
const (
	UsersSwitch     = "cluster-shared-users"
	FunctionsSwitch = "cluster-shared-functions"
)

// Shared is what INFO cluster says about the shared state. It is zero if the node has never shared anything, cannot
// share, or refuses INFO.
type Shared struct {
	State     string `json:"-"` // starting, confirming, fetching, applying or current
	Version   int64  `json:"version"`
	Applied   int64  `json:"-"`
	Settings  int    `json:"settings"`
	Users     int    `json:"users"`
	Libraries int    `json:"libraries"`
	Tenants   int    `json:"tenants,omitempty"`

	told bool // the node has answered INFO cluster
}

func sharedOfInfo(info string) Shared {
	_, info, told := strings.Cut(info, "# Cluster\r\n")
	number := func(name string) int64 { return client.InfoNumber(info, "cluster_shared_"+name) }
	return Shared{
		State: client.InfoField(info, "cluster_shared_state"), Version: number("version"), Applied: number("applied_version"),
		Settings: int(number("settings")), Users: int(number("users")), Libraries: int(number("libraries")), Tenants: int(number("tenants")), told: told,
	}
}

// Empty reports whether nothing is shared.
func (s Shared) Empty() bool { return s.Settings+s.Users+s.Libraries == 0 }

// Contents counts what is shared, as part of a sentence.
func (s Shared) Contents() string {
	libraries := fmt.Sprint(s.Libraries, " function libraries")
	if s.Libraries == 1 {
		libraries = "1 function library"
	}
	return fmt.Sprintf("%s, %s and %s", errtext.Count(s.Settings, "setting"), errtext.Count(s.Users, "user"), libraries)
}

// Shared returns the newest account of the shared state. Versions count only within the newest generation of the
// voters, because CLUSTER VOTERS FORCE can take them back.
func (v *View) Shared() (newest Shared) {
	generation := v.Voters().Generation
	for _, n := range v.Alive() {
		s := n.Shared
		if n.Voters.Generation == generation && (s.Version > newest.Version || s.Version == newest.Version && s.Applied > newest.Applied) {
			newest = s
		}
	}
	return newest
}

// TellsShared reports whether View.Shared is based on a reply.
func (v *View) TellsShared() bool {
	return slices.ContainsFunc(v.Alive(), func(n *Node) bool { return n.Shared.told })
}

// behind reports whether the node is known not to have applied a version.
func (n *Node) behind(version int64) bool { return n.Shared.told && n.Shared.Applied < version }

// sharedLag reports the nodes that have not applied a version. A node that is cut off does not know that by itself, and
// one that says so is not reported twice. reports are those of v.Nodes.
func (v *View) sharedLag(version int64, reports []nodeHealth) (found []Problem) {
	byVersion := map[int64][]*Node{}
	for i, n := range v.Nodes {
		saysSo := slices.ContainsFunc(reports[i].findings, func(f health.Finding) bool { return f.Kind == health.SharedLagging })
		if n.Conn != nil && n.behind(version) && !saysSo && !v.cutOff(n) { // standby-unreachable covers that
			byVersion[n.Shared.Applied] = append(byVersion[n.Shared.Applied], n)
		}
	}
	for _, applied := range slices.Sorted(maps.Keys(byVersion)) {
		found = append(found, v.describeFinding(health.Finding{Kind: health.SharedLagging, Command: "CLUSTER SHARED STATUS", Text: fmt.Sprintf(
			"has applied version %d of the shared state, but the cluster has version %d, so its users, settings and function libraries may be outdated. "+
				"Check its cluster bus links. To see what it waits for, run:", applied, v.Shared().Version)}, byVersion[applied]...))
	}
	return found
}

// atOneSharedVersion calls read, which asks nodes for data that may be shared. It then removes the results of the nodes
// that did not have the newest version all the time. Their differences are a change in progress, or a lag that
// Diagnose reports.
func atOneSharedVersion[T any](v *View, read func() map[*Node]T) map[*Node]T {
	if v.Shared().Version == 0 {
		return read()
	}
	ask := func() []Shared {
		accounts := make([]Shared, len(v.Nodes))
		_ = v.Each(v.Alive(), func(n *Node) error { // a node that does not tell is compared
			accounts[slices.Index(v.Nodes, n)] = sharedOfInfo(n.infoSection("cluster"))
			return nil
		})
		return accounts
	}
	before := ask()
	results := read()
	var newest int64
	for _, s := range before {
		newest = max(newest, s.Applied)
	}
	for i, after := range ask() {
		if after.told && (before[i].Applied != newest || after.Version != newest || after.State != "current" && after.State != "starting") {
			delete(results, v.Nodes[i])
		}
	}
	return results
}

// SharedSettings returns the shared settings by name, as the node has them.
func (n *Node) SharedSettings() (map[string]string, error) {
	reply, err := n.Conn.Do("CLUSTER", "CONFIG", "GET", "*")
	return client.FieldTexts(reply), err
}

// SharingNode returns the node that is best placed to read or change the shared state: the voters' leader, or else one
// that has applied the newest version.
func (v *View) SharingNode() *Node {
	leader, version := v.Voters().Leader, v.Shared().Version
	return slices.Concat(
		v.Filter(func(n *Node) bool { return n.Conn != nil && n.ID == leader }),
		v.Filter(func(n *Node) bool { return n.Conn != nil && !n.behind(version) }),
		v.Alive())[0]
}

// CheckSharing returns an error if the cluster is known to be unable to share anything.
func (v *View) CheckSharing() error {
	n := v.SharingNode()
	switch _, err := n.Conn.Do("CLUSTER", "SHARED", "STATUS"); {
	case strings.HasPrefix(strings.ToLower(client.ErrorReply(err)), "err unknown subcommand"):
		return fmt.Errorf("%s runs Redis, Valkey or a release of clusternode that has no shared state", n.Addr)
	case err != nil:
		return err
	case !v.Voters().Fixed():
		return errors.New("sharing needs fixed voters, and this cluster has none (see docs/operate/failover.md)")
	case n.busIsOpen():
		return fmt.Errorf("sharing needs an authenticated cluster bus, and %s has neither cluster-secret nor tls-cluster", n.Addr)
	}
	return nil
}

// SettingCommand formats the command that gives a directive the same value on all nodes.
func (v *View) SettingCommand(name, value string) string {
	if v.Shared().Settings > 0 {
		return v.nodeCommand(v.SharingNode(), "CLUSTER", "CONFIG", "SET", name, value)
	}
	return v.Command("call", "CONFIG", "SET", name, value)
}
