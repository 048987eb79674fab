package rotate

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// Password prepares a run for the default user's password. It changes nothing.
func Password(a *topology.Access, addr string, o Options) (*Rotation, error) {
	if err := validate(o.New); err != nil {
		return nil, err
	}
	v, err := lookWithEither(*a, addr, o)
	if o.Finish && refusedLogin(err) {
		return nil, fmt.Errorf("%w\nIf the new password has not been added, first run this command with the old one and without --finish", err)
	}
	if err != nil {
		return nil, err
	}
	return prepare(a, v, o, (*Rotation).planPassword, "requirepass", "masteruser", "aclfile")
}

func isDefault(user string) bool { return user == "" || user == "default" }

func refusedLogin(err error) bool {
	reply := client.ErrorReply(err)
	return strings.HasPrefix(reply, "WRONGPASS") || strings.HasPrefix(reply, "NOAUTH")
}

// lookWithEither logs in to each node with the operator's password or the new one, because an earlier run may have
// removed the former.
func lookWithEither(a topology.Access, addr string, o Options) (*topology.View, error) {
	if !isDefault(a.Who.User) {
		return a.Look(addr)
	}
	other := a.Who
	other.Password = o.New
	if o.Finish && a.Who.Password != "" { // A lost connection must be able to log in again after the last step.
		a.Who, other = other, a.Who
	}
	v, err := a.Look(addr)
	if refusedLogin(err) {
		a.Who, other = other, a.Who
		v, err = a.Look(addr)
	}
	if err != nil {
		return nil, err
	}
	for _, n := range v.Filter(func(n *topology.Node) bool { return refusedLogin(n.Err) }) {
		switch asked, err := topology.Ask(a.Ctx, n.Addr, other); {
		case err != nil:
			n.Err = err
		case asked.ID != n.ID:
			asked.Conn.Close()
			n.Err = topology.WrongNode(n.Addr, asked.ID, n.ID)
		default:
			*n = *asked
		}
	}
	return v, nil
}

// defaultUser is a node's default user, as ACL LIST shows it.
type defaultUser struct {
	hashes []string // with their "#", oldest first
	rules  []string // all others
}

func readDefaultUser(n *topology.Node) (u defaultUser, err error) {
	list, err := n.Conn.Do("ACL", "LIST")
	if err != nil {
		return u, err
	}
	for _, line := range list.Elems {
		rules, ok := strings.CutPrefix(line.Str, "user default ")
		if !ok {
			continue
		}
		for rule := range strings.SplitSeq(rules, " ") {
			if strings.HasPrefix(rule, "#") {
				u.hashes = append(u.hashes, rule)
			} else {
				u.rules = append(u.rules, rule)
			}
		}
	}
	switch {
	case !slices.Contains(u.rules, "on"):
		return u, fmt.Errorf("the default user is off on %s. For other users, see docs/security/rotation.md", n.Addr)
	case len(u.hashes) == 0:
		return u, fmt.Errorf("the default user has no password on %s, and a first one would lock out its clients. "+
			"To set one, see docs/security/rotation.md", n.Addr)
	}
	return u, nil
}

func (r *Rotation) planPassword() (err error) {
	users := map[*topology.Node]defaultUser{}
	for _, n := range r.view.Nodes {
		if users[n], err = readDefaultUser(n); err != nil {
			return err
		}
	}
	first := r.view.Nodes[0]
	r.Lines = passwordLines(r.settings[first], users[first], r.o.Finish)
	hash := fmt.Sprintf("#%x", sha256.Sum256([]byte(r.o.New)))
	if !r.o.Finish {
		add := func(*topology.Node) [][]string { return [][]string{{"ACL", "SETUSER", "default", hash}} }
		r.steps = []step{{commands: add, done: "All nodes accept the new password."}}
		return nil
	}

	if nodes := r.where(func(n *topology.Node) bool { return !slices.Contains(users[n].hashes, hash) }); nodes != "" {
		return missedStep("password", nodes)
	}
	isNewest := func(n *topology.Node) bool { return users[n].hashes[len(users[n].hashes)-1] == hash }
	if !r.o.Force && !slices.ContainsFunc(r.view.Nodes, isNewest) {
		return errors.New("another password was added after this one, and would be removed. Specify the new password, or add --force to cancel its rotation")
	}
	use := func(n *topology.Node) [][]string {
		if !isDefault(r.settings[n]["masteruser"]) {
			return nil
		}
		return [][]string{{"CONFIG", "SET", "masterauth", r.o.New}}
	}
	removeOthers := func(n *topology.Node) [][]string {
		// Setting requirepass is not enough, because that has no effect if it already has the value.
		commands := [][]string{{"ACL", "SETUSER", "default", "resetpass", hash}}
		if r.settings[n]["requirepass"] != "" {
			commands = append(commands, []string{"CONFIG", "SET", "requirepass", r.o.New})
		}
		return commands
	}
	r.steps = []step{
		{commands: use, done: "No node needs the old password for replication."},
		{commands: removeOthers, done: "All nodes accept only the new password."},
	}
	return nil
}

func passwordLines(settings map[string]string, u defaultUser, finish bool) (lines []string) {
	if settings["requirepass"] != "" {
		lines = append(lines, "requirepass NEW")
	}
	if isDefault(settings["masteruser"]) {
		lines = append(lines, "masterauth NEW")
	}
	rules := strings.Join(slices.DeleteFunc(u.rules, func(rule string) bool { return rule == "sanitize-payload" }), " ")
	switch implied := settings["requirepass"] != "" && settings["aclfile"] == "" && rules == "on ~* &* +@all"; {
	case !finish:
		lines = append(lines, "user default "+rules+" >OLD >NEW")
	case !implied:
		lines = append(lines, "user default "+rules+" >NEW")
	}
	return lines
}
