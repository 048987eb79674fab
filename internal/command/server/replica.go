package server

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// ReplicaSpecs are the commands that say whom the node follows. The link to the
// primary belongs to the server, and so do the handlers.
var ReplicaSpecs = []*core.Spec{
	{Name: "replicaof", Arity: 3, Flags: core.Admin | core.NoScript | core.Stale | core.NoAsyncLoading,
		Traits: trait.NoTenants, Lock: core.LockGate},
	{Name: "slaveof", Arity: 3, Flags: core.Admin | core.NoScript | core.Stale | core.NoAsyncLoading,
		Traits: trait.NoTenants, Lock: core.LockGate},
	{Name: "failover", Arity: -1, Flags: core.Admin | core.NoScript | core.Stale, Traits: trait.NoTenants,
		Lock: core.LockGate},
}

// ParsePrimary reads the host and port of REPLICAOF. none: it was NO ONE.
func ParsePrimary(args [][]byte) (host string, port int, none bool, problem string) {
	if core.EqualFold(args[1], "no") && core.EqualFold(args[2], "one") {
		return "", 0, true, ""
	}
	n, problem := core.ParseBetween(args[2], 0, math.MaxUint16, "ERR Invalid master port")
	return resp.Quoted(args[1]), int(n), false, problem
}

// FailoverCall is a parsed FAILOVER.
type FailoverCall struct {
	Abort   bool // nothing else is set then
	Host    string
	Port    int // of the replica that takes over; Host "": any
	Force   bool
	Timeout int64 // ms; 0: none
}

// ParseFailover reads the arguments of FAILOVER. problem is the error's text, ""
// if there is none. Like Redis it takes ABORT alone only.
func ParseFailover(args [][]byte) (f FailoverCall, problem string) {
	if len(args) == 2 && core.EqualFold(args[1], "abort") {
		return FailoverCall{Abort: true}, ""
	}
	named := false
	for i := 1; i < len(args); i++ {
		left := len(args) - i - 1
		switch {
		case core.EqualFold(args[i], "timeout") && left > 0 && f.Timeout == 0:
			n, ok := resp.ParseInt(args[i+1])
			if !ok {
				return f, resp.ErrNotInteger
			}
			if n <= 0 {
				return f, "ERR FAILOVER timeout must be greater than 0"
			}
			f.Timeout = n
			i++
		case core.EqualFold(args[i], "to") && left > 1 && !named:
			n, ok := resp.ParseInt(args[i+2])
			if !ok {
				return f, resp.ErrNotInteger
			}
			f.Host, f.Port, named = resp.Quoted(args[i+1]), int(n), true
			i += 2
		case core.EqualFold(args[i], "force") && !f.Force:
			f.Force = true
		default:
			return f, resp.ErrSyntax
		}
	}
	return f, ""
}

// Incomplete is the error of FORCE without a timeout and a target, ""
// if nothing is missing.
func (f *FailoverCall) Incomplete() string {
	if f.Force && (f.Timeout == 0 || f.Host == "") {
		return "ERR FAILOVER with force option requires both a timeout and target HOST and IP."
	}
	return ""
}
