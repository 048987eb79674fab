package client

import (
	"math"
	"slices"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

const errClientID = "ERR client-id should be greater than 0"

// clientCondition reports whether a connection passes one filter of CLIENT LIST or CLIENT KILL.
type clientCondition func(ClientInfo) bool

// clientConditions are the filters of Valkey 9.1, which include MAXAGE of Redis 7.4, by lower-case
// name. A connection must pass all of them. A repeated filter replaces the earlier one, but IDs add up.
type clientConditions map[string]clientCondition

func (all *clientConditions) set(name string, holds clientCondition) {
	if *all == nil {
		*all = clientConditions{}
	}
	(*all)[name] = holds
}

func (all clientConditions) hold(c ClientInfo) bool {
	for _, holds := range all {
		if !holds(c) {
			return false
		}
	}
	return true
}

// parse adds the filter at the start of args and returns how many arguments it has, or an error reply.
func (all *clientConditions) parse(args [][]byte, knowsUser func(name []byte) bool) (used int, problem string) {
	if len(args) < 2 {
		return 0, resp.ErrSyntax
	}
	option := strings.ToLower(string(args[0]))
	name, negated := strings.CutPrefix(option, "not-")
	var holds clientCondition
	used = 2
	switch name {
	case "id":
		ids := leadingIDs(args[1:])
		if len(ids) == 0 {
			return 0, resp.ErrSyntax
		}
		if slices.Sort(ids); ids[0] < 1 {
			return 0, errClientID
		}
		used = 1 + len(ids)
		earlier := (*all)[option]
		holds = func(c ClientInfo) bool {
			_, found := slices.BinarySearch(ids, c.ID)
			return found || earlier != nil && earlier(c) != negated
		}
	case "maxage", "idle":
		if negated {
			return 0, resp.ErrSyntax
		}
		holds, problem = clientTimeCondition(name, args[1])
	case "user":
		if !knowsUser(args[1]) {
			return 0, "ERR No such user '" + resp.Quoted(args[1]) + "'"
		}
		fallthrough
	default:
		holds, problem = clientValueCondition(name, args[1])
	}
	if problem != "" {
		return 0, problem
	}
	all.set(option, func(c ClientInfo) bool { return holds(c) != negated })
	return used, ""
}

// leadingIDs returns the integers at the start of args.
func leadingIDs(args [][]byte) (ids []int64) {
	for _, arg := range args {
		id, ok := resp.ParseInt(arg)
		if !ok {
			break
		}
		ids = append(ids, id)
	}
	return ids
}

func clientTimeCondition(name string, value []byte) (holds clientCondition, problem string) {
	seconds, ok := resp.ParseInt(value)
	switch {
	case !ok:
		return nil, "ERR " + name + " is not an integer or out of range"
	case seconds < 1:
		return nil, "ERR " + name + " should be greater than 0"
	case name == "idle":
		return func(c ClientInfo) bool { return c.Idle >= seconds }, ""
	}
	return func(c ClientInfo) bool { return c.Age >= seconds }, ""
}

// clientFlagLetters are the flags of CLIENT LIST in Valkey, and p and L for the proxy. Some never occur here.
const clientFlagLetters = "AbBcdeEiILMNOpPrRStTuUx"

func clientValueCondition(name string, value []byte) (holds clientCondition, problem string) {
	text := string(value)
	switch name {
	case "type":
		kind, ok := ParseClientType(value)
		if !ok {
			return nil, unknownClientType(value)
		}
		return func(c ClientInfo) bool { return c.Type == kind }, ""
	case "addr":
		return func(c ClientInfo) bool { return c.Addr == text }, ""
	case "laddr":
		return func(c ClientInfo) bool { return c.LAddr == text }, ""
	case "ip":
		return func(c ClientInfo) bool {
			host := c.Addr[:max(strings.LastIndexByte(c.Addr, ':'), 0)]
			return strings.Trim(host, "[]") == text
		}, ""
	case "user":
		return func(c ClientInfo) bool { return c.User == text }, ""
	case "name": // an empty text does not match a value that is not set
		return func(c ClientInfo) bool { return text != "" && c.Name == text }, ""
	case "lib-name":
		return func(c ClientInfo) bool { return text != "" && c.LibName == text }, ""
	case "lib-ver":
		return func(c ClientInfo) bool { return text != "" && c.LibVer == text }, ""
	case "db":
		db, problem := core.ParseBetween(value, 0, math.MaxInt32, "ERR DB is not an integer or out of range")
		return func(c ClientInfo) bool { return int64(c.DB) == db }, problem
	case "flags":
		if strings.Trim(text, clientFlagLetters) != "" {
			return nil, "ERR Unknown flags found in the provided filter: " + resp.Quoted(value)
		}
		return func(c ClientInfo) bool { return strings.Trim(text, c.Flags) == "" }, ""
	case "capa":
		if strings.Trim(text, "r") != "" {
			return nil, "ERR Unknown capa found in the provided filter: " + resp.Quoted(value)
		}
		return func(c ClientInfo) bool { return text == "" || c.Redirects }, ""
	}
	return nil, resp.ErrSyntax
}
