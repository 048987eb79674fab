package cli

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"clusternode/internal/admin/compare"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
)

const verifyTimeout = 10 * time.Minute

var verifySubcommand = subcommand{
	name: "verify", args: "HOST:PORT", least: 1, most: 2,
	summary: "Check that replicas have the data of their primaries",
	description: `Compares each replica with its primary at the same replication offset, while
clients write. It covers keys, values and TTLs in all databases and tenants,
and function libraries, by the rules of compare. HOST:PORT is a cluster node or
a standalone primary.

The exit status is 1 if a replica differs or cannot be verified. Up to 1000
keys are listed for each replica. Nothing is changed without --repair.

--repair names the node whose data is right. The nodes of its shard that differ
from it retain their data on disk, and then get a full resynchronization. If the
primary is one of them, the winner is first promoted with a manual failover.`,
	example: "clusternode cluster verify 10.0.0.1:7000",
	options: []string{"repair", "timeout"},
	means:   map[string][2]string{"timeout": {"MS", "how long to wait for snapshots, a stalled replica or a resynchronization (default 600000)"}},
	run:     runVerify,
}

func runVerify(s *session) (any, error) {
	var shown *compare.VerifyResult
	var printing sync.Mutex
	o := compare.VerifyOptions{
		Address: s.target(), Winner: s.o.winner, Timeout: verifyTimeout,
		Waiting: func(why error) {
			printing.Lock()
			defer printing.Unlock()
			s.out.waiting(why)
		},
		Confirm: func(found *compare.VerifyResult, question string) error {
			shown = found
			printReplicas(s.out, found)
			return s.confirm(question)
		},
		Promote: func(addr string) error {
			s.args = []string{addr}
			_, err := runFailover(s)
			return err
		},
	}
	if s.given("timeout") {
		o.Timeout = s.o.timeout
	}
	r, err := compare.Verify(s.Access, o)
	if r == nil {
		return nil, err
	}
	for _, repair := range r.Repairs {
		if repair.Retained != "" {
			s.out.sayf("%s retains its earlier data in %s", repair.Address, safetext.Line(repair.Retained))
		}
	}
	if r != shown {
		printReplicas(s.out, r)
	}
	switch different, unverified := r.Count(compare.Different), r.Count(compare.Unverified); {
	case err != nil:
		r.Error = safetext.HideCredentials(err.Error())
	case different > 0:
		err = fmt.Errorf("found differences on %s. Decide which node of each shard has the right data, then run:%s", errtext.Count(different, "replica"), r.RepairCommand)
	case unverified > 0:
		err = fmt.Errorf("%s could not be verified", errtext.Count(unverified, "replica"))
	case !r.Equal:
		err = errors.New("there is no replica to verify")
	}
	return r, err
}

func printReplicas(out *printer, r *compare.VerifyResult) {
	if out.json {
		return
	}
	for _, addr := range r.WithoutReplicas {
		out.warning(addr + " has no replica to compare with.")
	}
	for _, n := range r.Replicas {
		switch n.Status {
		case compare.Equal:
			out.okf("%s equals %s: %s at offset %d.", n.Address, n.Primary, errtext.Count(int(n.Keys), "key"), n.Offset)
		case compare.Unverified:
			out.problem(fmt.Sprintf("%s, a replica of %s, was not verified: %s.", n.Address, n.Primary, safetext.Line(n.Reason)))
		default:
			out.problem(fmt.Sprintf("%s differs from its primary %s at offset %d. It has %s, and the primary has %d:",
				n.Address, n.Primary, n.Offset, errtext.Count(int(n.Keys), "key"), n.PrimaryKeys))
			for _, d := range n.Differences { // not wrapped, so that keys can be copied
				fmt.Fprintln(out.raw, " ", safetext.Line(d.KeyText()))
			}
			if n.Reason != "" {
				fmt.Fprintln(out.raw, " ", safetext.Line(n.Reason))
			}
		}
	}
}
