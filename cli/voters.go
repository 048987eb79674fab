package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/topology"
)

const votersArgs = "HOST:PORT [set N|remove ID|force]"

var votersSubcommand = subcommand{
	name: "voters", args: votersArgs, least: 1, most: 3,
	summary: "Show or change the nodes that vote in failovers",
	description: `Lists the voters. By default they are the primaries with slots.

"set 3" or "set 5" lets that many fixed nodes vote, so that even one shard can
fail over. "set 0" returns to voting primaries. "remove ID" moves the vote of a
node to another one; ID may also be an ID prefix or HOST:PORT.

"force" recovers from the permanent loss of a majority of the fixed voters:
HOST:PORT becomes the only voter, and other nodes are added as they are
available. If the lost voters still run, two primaries may serve the same slots
and acknowledged writes may be lost, even with synchronous replication. With a
profile and no address, "force" uses the reachable node with the newest state.
For the loss of an active region, see "region promote" instead.`,
	example: "clusternode cluster voters 10.0.0.1:7000\n" +
		"clusternode cluster voters 10.0.0.1:7000 set 3\n" +
		"clusternode cluster voters 10.0.0.1:7000 remove 10.0.0.3:7000",
	options: []string{"yes"},
	run:     runVoters,

	split:       aroundAction(action{name: "set", operand: isDigit}, action{name: "remove", operand: isHex}, action{name: "force"}),
	fromProfile: chooseVotersNode,
}

func isDigit(word string) bool { return len(word) == 1 && word[0] >= '0' && word[0] <= '9' }

func isHex(word string) bool { return strings.Trim(word, "0123456789abcdefABCDEF") == "" }

// chooseVotersNode gives "force" the node that check recommends.
func chooseVotersNode(a *topology.Access, o *options, words []string) ([]string, error) {
	if len(words) == 0 || !strings.EqualFold(words[0], "force") {
		addr, err := o.loaded.entry(a, o)
		return append([]string{addr}, words...), err
	}
	v, err := o.loaded.look(a)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return append([]string{v.NewestVoter().Addr}, words...), nil
}

type votersResult struct {
	topology.Voters
	Nodes []topology.NodeReport `json:"nodes"` // the voters and the witnesses
}

// voterChange is an action of the voters subcommand. entry is the node of the first argument.
type voterChange func(v *topology.View, entry *topology.Node) error

func runVoters(s *session) (any, error) {
	change, err := s.voterChange(s.args[1:])
	if err != nil {
		return nil, err
	}
	v, err := s.Look(s.args[0])
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if change != nil {
		entry, err := s.Find(v, s.args[0])
		switch {
		case err != nil:
		case entry.Conn == nil:
			err = entry.Err
		case entry.Voters.State == "":
			err = fmt.Errorf("%s does not support fixed voters, which need a current release of clusternode on every node", entry.Addr)
		default:
			err = change(v, entry)
		}
		if err != nil {
			return nil, err
		}
	}
	return s.listVoters(v), nil
}

// voterChange parses the words after the address. Without any, it returns nil.
func (s *session) voterChange(words []string) (voterChange, error) {
	if len(words) == 0 {
		return nil, nil
	}
	switch action := strings.ToLower(words[0]); {
	case action == "set" && len(words) == 2:
		count, err := strconv.Atoi(words[1])
		if err != nil || count != 0 && count != 3 && count != 5 {
			return nil, topology.Usagef("invalid number of voters %q: must be 0, 3 or 5", words[1])
		}
		return func(v *topology.View, entry *topology.Node) error { return s.setVoters(v, entry, count) }, nil
	case action == "remove" && len(words) == 2:
		return func(v *topology.View, _ *topology.Node) error { return s.removeVoter(v, words[1]) }, nil
	case action == "force" && len(words) == 1:
		return s.forceVoters, nil
	}
	return nil, topology.Usagef("usage: clusternode cluster voters %s", votersArgs)
}

func (s *session) setVoters(v *topology.View, entry *topology.Node, count int) error {
	question := fmt.Sprintf("Let %d fixed nodes vote?", count)
	if count == 0 {
		question = "Let the primaries vote? Automatic failover then needs at least 3 primaries."
	}
	if err := s.confirm(question); err != nil {
		return err
	}
	return v.SetVoters(&s.Access, entry, count)
}

var errPrimariesVote = errors.New("the cluster has no fixed voters: the primaries with slots vote")

func (s *session) removeVoter(v *topology.View, name string) error {
	n, err := s.Find(v, name)
	switch {
	case err != nil:
		return err
	case !v.Voters().Fixed():
		return errPrimariesVote
	case !v.Votes(n):
		s.out.sayf("%s is not a voter.", n.Addr)
		return nil
	}
	if err := s.confirm(fmt.Sprintf("Move the vote of %s (%s) to another node?", n.Addr, n.ID)); err != nil {
		return err
	}
	return v.RemoveVoter(&s.Access, n)
}

func (s *session) forceVoters(v *topology.View, entry *topology.Node) error {
	if !v.Voters().Fixed() {
		return fmt.Errorf("%w. If most of them are lost, use failover --takeover", errPrimariesVote)
	}
	if err := v.CheckForce(entry); err != nil {
		return err
	}
	s.out.warning("If the unreachable voters still run, two primaries may serve the same slots and acknowledged writes may be lost. " +
		"Recent changes of the voters may be lost too.")
	if err := s.confirm(fmt.Sprintf("Replace the voters, starting with %s?", entry.Addr)); err != nil {
		return err
	}
	if err := v.ForceVoters(&s.Access, entry); err != nil {
		return err
	}
	if a := v.Autopilot(); a.State == "paused" {
		s.out.warning(fmt.Sprintf("The autopilot is now paused, and replaces no node. Its goal is %s. If that is current, run:%s", a.Goal, v.ResumeCommand()))
	}
	return nil
}

func (s *session) listVoters(v *topology.View) votersResult {
	v.ReadZones()
	result := votersResult{Voters: v.ReportedVoters(), Nodes: []topology.NodeReport{}}
	var rows [][]string
	for i, r := range v.Reports() {
		if !r.Votes && !v.Nodes[i].Witness {
			continue
		}
		vote := "yes"
		switch {
		case !r.Votes:
			vote = "no"
		case !r.Answers:
			vote = "unreachable"
		case slices.Contains(result.Abstaining, r.ID):
			vote = "abstains"
		case !slices.Contains(result.IDs, r.ID):
			vote = "leaving"
		}
		result.Nodes = append(result.Nodes, r)
		if v.Spare(v.Nodes[i]) {
			r.Role = "spare"
		}
		rows = append(rows, []string{r.Label(), topology.ShortID(r.ID), r.Role, cmp.Or(r.Zone, "-"), vote})
	}
	s.out.table("NODE ID ROLE ZONE VOTES", rows)
	who := "The primaries with slots vote"
	if result.Fixed() {
		who = "Fixed voters are " + result.State
	}
	s.out.sayf("%s: %d of %d are reachable, and the quorum is %d.", who, result.Reachable, len(result.IDs), result.Quorum)
	if result.WaitsFor != "" {
		s.out.sayf("A change to %d fixed voters waits for %s", result.Wanted, result.WaitsFor)
	}
	return result
}

// witnessError is for a witness that is named where a primary or a replica is needed.
func witnessError(n *topology.Node) error {
	return fmt.Errorf("%s is a witness, which has no slots, keys or replicas: specify a data node", n.Addr)
}
