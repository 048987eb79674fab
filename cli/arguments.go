package cli

import (
	"net"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
)

// arguments are the words after a subcommand, with the address of the cluster set apart.
type arguments struct {
	address []string // one word, or none if the profile has to supply it
	rest    []string
}

// A splitter finds the address among the words after a subcommand. p is nil without a profile.
type splitter func(words []string, p *loadedProfile) (arguments, error)

func addressAt(words []string, i int) arguments {
	return arguments{address: []string{words[i]}, rest: slices.Delete(slices.Clone(words), i, i+1)}
}

// splitArguments also checks the number of words.
func (v *subcommand) splitArguments(words []string, p *loadedProfile) (a arguments, err error) {
	switch {
	case len(words) == 0:
	case v.split != nil:
		a, err = v.split(words, p)
	case v.least == 1 && v.most == 2 && len(words) == 2: // redis-cli also takes HOST PORT
		a.address = []string{words[0] + ":" + words[1]}
	case len(words) < v.least:
		a.rest = words
	case v.addressLast:
		a = addressAt(words, len(words)-1)
	default:
		a = addressAt(words, 0)
	}
	count := len(a.rest) + 1
	switch {
	case err != nil:
		return a, err
	case count < v.least || v.most >= 0 && count > v.most || v.split == nil && v.most >= 0 && len(words) > v.most:
		return a, topology.Usagef("usage: clusternode cluster %s", v.use())
	case a.address != nil:
		return a, nil
	case v.withoutProfile:
		return a, topology.Usagef("usage: clusternode cluster %s", v.use())
	case p == nil:
		return a, topology.Usagef("usage: clusternode cluster %s. With --profile FILE or %s, the cluster's address can be left out", v.use(), profileVariable)
	case len(p.nodes) == 0:
		return a, topology.Usagef("the profile %s has no nodes line: add one, or specify the cluster's address", p.path)
	}
	return a, nil
}

// joinArguments returns the words as the subcommand's run function expects them.
func (v *subcommand) joinArguments(address string, rest []string) []string {
	if v.addressLast {
		return append(slices.Clone(rest), address)
	}
	return append([]string{address}, rest...)
}

// isPort reports whether a word is a number. A single digit is more likely a count.
func isPort(word string) bool { return len(word) > 1 && strings.Trim(word, "0123456789") == "" }

// isClearAddress reports whether a word is an address, and cannot be a name, an ID or a command.
func isClearAddress(word string, p *loadedProfile) bool {
	return strings.Contains(word, ":") || strings.Count(word, ".") > 1 || word == "localhost" || len(p.nodesOn(word)) > 0
}

// action is a word that selects what a subcommand does.
type action struct {
	name string
	// operand reports whether a word that is not clearly an address is valid after the action. It is nil if the action
	// takes no further word.
	operand  func(word string) bool
	optional bool // the operand may be missing
}

// aroundAction lets the address stand before the action, or anywhere after it.
func aroundAction(actions ...action) splitter {
	return func(words []string, p *loadedProfile) (arguments, error) {
		at := slices.IndexFunc(actions, func(a action) bool { return strings.EqualFold(a.name, words[0]) })
		if at < 0 {
			return addressAt(words, 0), nil
		}
		switch a := actions[at]; {
		case len(words) == 1:
			return arguments{rest: words}, nil
		case a.operand == nil:
			return addressAt(words, 1), nil
		case len(words) > 2:
			return a.chooseAddress(words, p)
		case a.optional && (p == nil || isPort(words[1]) || isClearAddress(words[1], p) || !a.operand(words[1])):
			return addressAt(words, 1), nil
		}
		return arguments{rest: words}, nil
	}
}

// chooseAddress decides which of the two words after the action is the address. It does not guess, because the other
// word may name what is to be removed.
func (a action) chooseAddress(words []string, p *loadedProfile) (arguments, error) {
	isAddress := func(word string) bool { return isPort(word) || strings.Contains(word, ".") || isClearAddress(word, p) }
	fits := func(address, operand string) bool {
		return !isAddress(operand) && a.operand(operand) && (isAddress(address) || !a.operand(address))
	}
	switch first, second := words[1], words[2]; {
	case fits(first, second):
		return addressAt(words, 1), nil
	case fits(second, first):
		return addressAt(words, 2), nil
	}
	return arguments{}, topology.Usagef("cannot tell which word after %q is the cluster's address: put the address before %q", a.name, a.name)
}

// startsCommand tells a command, such as JSON.GET, from a host. Without a profile, only a word in capitals is a command.
func startsCommand(word string, p *loadedProfile) bool {
	inCapitals := strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ._") == ""
	return !isPort(word) && !isClearAddress(word, p) && (p != nil || inCapitals)
}

func splitCall(words []string, p *loadedProfile) (arguments, error) {
	if startsCommand(words[0], p) {
		return arguments{rest: words}, nil
	}
	return addressAt(words, 0), nil
}

// inCallCommand reports whether the words so far include the name of the command that call sends.
func inCallCommand(words []string, o *options) bool {
	if len(words) < 2 || words[0] != "call" {
		return false
	}
	if len(words) > 2 {
		return true
	}
	_ = o.loadProfile() // readArguments reports the error, unless a later option names another profile.
	return startsCommand(words[1], o.loaded)
}

// refuseOptionsIn is for a command without an address. If an option such as --profile were sent as an argument, the
// command would run on another cluster, or on more nodes, than the user has meant.
func refuseOptionsIn(command []string, v *subcommand) error {
	own := slices.Concat(v.options, everySubcommand, anySubcommand)
	for _, word := range command {
		spelling, _, _ := strings.Cut(word, "=") // The value may be a password.
		name, isOption := optionName(spelling)
		if p := findOption(name); isOption && p != nil && slices.Contains(own, p.names[0]) {
			return topology.Usagef("the command contains %s, which is an option of call: put options before the command. To send it as an argument, put -- before the command", spelling)
		}
	}
	return nil
}

// splitConfigure tells an address from a line of a configuration file.
func splitConfigure(words []string, _ *loadedProfile) (arguments, error) {
	if first := words[0]; first == "" || first[0] == '#' || !topology.IsNodeURL(first) && strings.ContainsAny(first, " \t\n") {
		return arguments{rest: words}, nil
	}
	return addressAt(words, 0), nil
}

// splitFailover leaves a word without a port to the cluster of the profile, which knows IDs, names and hosts.
func splitFailover(words []string, p *loadedProfile) (arguments, error) {
	if len(words) == 2 {
		return arguments{address: []string{words[0] + ":" + words[1]}}, nil
	}
	_, _, noPort := net.SplitHostPort(words[0])
	_, notTarget := topology.ParseTarget(words[0])
	if p != nil && len(p.nodes) > 0 && noPort != nil && notTarget != nil && !strings.ContainsAny(words[0], "/@") {
		return arguments{rest: words}, nil
	}
	return addressAt(words, 0), nil
}
