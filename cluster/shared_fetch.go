package cluster

import (
	"slices"
	"time"

	"clusternode/internal/sharedstate"
)

// A node asks for one piece at a time, so a heartbeat never waits behind more than a few pieces. The sender keeps no
// state: it derives each piece from the two states, and the receiver checks the result against the sum.

const (
	sharedPiece = 32 << 10
	// pieceTimeout is how long a node has to answer before the next one is asked.
	pieceTimeout = 300 * time.Millisecond
	// missingPause follows an answer that a node lacks the state.
	missingPause = 10 * time.Millisecond
	// transferStall is how long the transfer of an outdated state may go without a piece. If it exceeded
	// recoverAfter, CLUSTER SHARED RECOVER could give up on a committed state that this node has not asked for.
	transferStall = recoverAfter
)

// fetchPurpose names one of the transfers that can run at once.
type fetchPurpose int

const (
	forDocument fetchPurpose = iota
	forRaft
	forSurvey
	fetchPurposes
)

// fetch is the transfer of one state.
type fetch struct {
	sum     sharedstate.Sum // the zero value: there is no transfer
	version uint64
	own     *sharedstate.State // offered as the base
	base    *sharedstate.State // of the patch that is arriving
	decoder sharedstate.Decoder

	source     string
	attempts   int
	missing    bool          // since the last piece, a node has answered that it lacks the state
	again      time.Duration // when the next node is asked
	progressAt time.Duration // when it began or a piece arrived
}

// obtain returns a state if this node has it, and otherwise fetches it, from the holder first.
func (sh *sharing) obtain(purpose fetchPurpose, sum sharedstate.Sum, version uint64, holder string) (*sharedstate.State, bool) {
	f := &sh.fetches[purpose]
	if state, ok := sh.store.find(sum); ok {
		*f = fetch{}
		return state, true
	}
	// A transfer of an earlier committed state goes on, or frequent changes would keep a large one from ever arriving.
	advancing := f.decoder.Offset() > 0 && !f.missing && sh.now-f.progressAt < transferStall
	if f.sum != sum && (purpose != forDocument || !advancing) {
		*f = fetch{sum: sum, version: version, own: sh.store.current.State, progressAt: sh.now}
	}
	if sh.now >= f.again && !sh.openBus {
		if f.source != "" {
			f.attempts++
		}
		if f.source = holder; holder == "" || f.attempts%2 == 1 {
			f.source = sh.nextSource(f.attempts)
		}
		sh.askPiece(f)
	}
	return nil, false
}

// nextSource returns the connected nodes in turn, or "". It begins with the voters, most of which have a committed
// state, at a place that spreads the load.
func (sh *sharing) nextSource(attempt int) string {
	var voters, others []string
	for _, n := range sh.order {
		switch {
		case n == sh.self || !sh.connected(n):
		case sh.doc.votes(n.id):
			voters = append(voters, n.id)
		default:
			others = append(others, n.id)
		}
	}
	first := int(hash64([]byte(sh.self.id)) % uint64(max(len(voters), 1)))
	if all := slices.Concat(voters[first:], voters[:first], others); len(all) > 0 {
		return all[attempt%len(all)]
	}
	return ""
}

func (sh *sharing) askPiece(f *fetch) {
	n := sh.nodes[f.source]
	if f.again = sh.now + pieceTimeout; n == nil || !n.link {
		f.again = sh.now + missingPause
		return
	}
	o := sharedMessage{step: sharedWant, sum: f.sum, base: f.own.Sum(), offset: uint64(f.decoder.Offset())}
	if o.offset > 0 {
		o.base = f.base.Sum()
	}
	sh.tellShared(n, o)
}

// givePiece sends a piece of the patch from the other node's base, or else the start of the whole state.
func (sh *sharing) givePiece(to *node, want *sharedMessage) {
	state, ok := sh.store.find(want.sum)
	if !ok || sh.openBus {
		sh.tellShared(to, sharedMessage{step: sharedMissing, sum: want.sum})
		return
	}
	base, ok := sh.store.find(want.base)
	if !ok {
		want.offset = 0
	}
	patch := sharedstate.NewPatch(base, state)
	sh.tellShared(to, sharedMessage{
		step: sharedGive, sum: want.sum, base: base.Sum(), offset: want.offset, size: uint64(patch.Size()),
		piece: patch.Append(nil, int(want.offset), sharedPiece),
	})
}

// takePiece takes an answer for a transfer. A late piece from an earlier source counts unless it would restart the
// transfer. Otherwise a node whose answers all take longer than pieceTimeout might never get the state.
func (sh *sharing) takePiece(from *node, o *sharedMessage) {
	for purpose := range sh.fetches {
		f := &sh.fetches[purpose]
		continues := f.attempts > 0 && o.step == sharedGive && (f.decoder.Offset() == 0 || o.base == f.base.Sum())
		switch {
		case f.sum != o.sum || f.source != from.id && !continues || sh.openBus:
		case o.step == sharedMissing:
			f.missing = true
			f.again = min(f.again, sh.now+missingPause*time.Duration(min(1+f.attempts, 30)))
		case !f.expects(o):
		case f.decoder.Add(o.piece) != nil || len(o.piece) == 0:
			f.decoder = sharedstate.Decoder{}
		case uint64(f.decoder.Offset()) < o.size:
			f.source = from.id
			f.progressAt, f.attempts, f.missing = sh.now, 0, false
			sh.askPiece(f)
		default:
			f.source = from.id
			sh.finishFetch(fetchPurpose(purpose))
		}
	}
}

// expects reports whether a piece is the next one. The first piece of a patch from another base restarts the transfer.
func (f *fetch) expects(o *sharedMessage) bool {
	if o.offset == 0 && (f.decoder.Offset() == 0 || o.base != f.base.Sum()) {
		if f.decoder, f.base = (sharedstate.Decoder{}), nil; o.base == f.own.Sum() {
			f.base = f.own
		}
	}
	return o.base == f.base.Sum() && o.offset == uint64(f.decoder.Offset())
}

func (sh *sharing) finishFetch(purpose fetchPurpose) {
	f := &sh.fetches[purpose]
	state, err := f.decoder.Apply(f.base, f.sum)
	if err != nil {
		sh.logf(LogWarning, "Discarding what node %s has sent: %v", sh.describe(f.source), err)
		f.decoder = sharedstate.Decoder{}
		return
	}
	if sh.remember(state); purpose == forDocument && f.version > sh.store.current.Version && f.version <= sh.sharedRef().version {
		sh.setCurrent(state, f.version)
	}
	*f = fetch{}
}
