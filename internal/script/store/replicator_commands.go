package store

import (
	"crypto/sha1"
	"encoding/hex"

	"clusternode/internal/command/core"
)

// Needs is what a proxy client's command or transaction needs from the Replicator.
type Needs struct {
	Fetch []string // the scripts to look for before it runs
	New   bool     // an EVAL has a script that is not shared yet
	Wait  bool     // it may share or flush scripts, which must be complete before its reply
}

// Any reports whether other nodes are involved.
func (n *Needs) Any() bool { return n.Wait || len(n.Fetch) > 0 }

// Add adds the needs of a command whose arity is valid.
func (n *Needs) Add(r *Replicator, spec *core.Spec, args [][]byte) {
	var shas [][]byte
	cache := r.cache
	switch spec.FullName() {
	case "eval", "eval_ro":
		n.New = n.New || !cache.ByBody(args[1]).IsShared()
		n.Wait = n.Wait || n.New && !r.flooded()
	case "script|load":
		n.Wait = n.Wait || !cache.ByBody(args[2]).Shared().Keep
	case "script|flush":
		n.Wait = true
	case "evalsha", "evalsha_ro":
		shas = args[1:2]
	case "script|exists", "script|show":
		shas = args[2:]
	}
	for _, sha := range shas {
		if len(sha) != 2*sha1.Size || cache.BySHA(sha) != nil {
			continue
		}
		if sum, err := hex.AppendDecode(nil, sha); err == nil {
			n.Fetch = append(n.Fetch, hex.EncodeToString(sum))
		}
	}
}

// Apply replicates the effect on the cache of an EVAL, SCRIPT LOAD or SCRIPT FLUSH that runs on a node without a
// Replicator, and waits for the peers. That node reports any error.
func (r *Replicator) Apply(spec *core.Spec, args [][]byte) {
	share := func(body []byte, keep bool) {
		if p, err := r.cache.Load(body, false); err == nil {
			r.Share(p, keep)
		}
	}
	switch spec.FullName() {
	case "eval", "eval_ro":
		share(args[1], false)
	case "script|load":
		share(args[2], true)
	case "script|flush":
		if isFlushMode(args[2:]) {
			r.Flush()
		}
	}
	r.Wait()
}
