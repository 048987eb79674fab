package gossip

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hmac"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
)

// An established link changes its secret in place, because closing it would lose the published
// messages in flight. Each direction changes by itself, when its sender has another cluster-secret
// than the direction uses. The exchange is that of the handshake, in frames of type frameRekey:
//
//	step 1 | round 4 | value 32
//
// A peer of an earlier release skips these frames, and the link keeps its secret.
const (
	rekeyOffer  byte = iota // from the sender: an X25519 key; abandons earlier rounds
	rekeyAnswer             // from the receiver: an X25519 key
	rekeyProof              // from the sender: an HMAC that depends on the new secret
	rekeyAccept             // from the receiver, as soon as it accepts that secret: its own HMAC
	rekeySwitch             // from the sender: the last frame under the old key; the value is zero

	rekeySize = 1 + 4 + 32
)

var errSecretUnknown = errors.New("gossip: the peer changed to a cluster-secret that this node does not accept; " +
	"the link keeps the previous one until cluster-secret-alternate is set to the new one")

// keyState tracks the secrets of a link. They are stretched, and nil stands for no secret.
type keyState struct {
	mu          sync.Mutex
	read, write []byte
	rounds      uint32      // begun by this side
	out, in     *rekeyRound // the changes of write and of read that are in progress, or nil
}

// rekeyRound is one change of the secret of one direction.
type rekeyRound struct {
	exchange
	number    uint32
	expects   byte // the peer's next step
	own, peer [32]byte
	proof     []byte    // of the sender, while it matches no accepted secret
	derived   *linkKeys // once the secret is known
}

func newRekeyRound(number uint32, expects byte) (*rekeyRound, error) {
	private, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	return &rekeyRound{exchange: exchange{private: private}, number: number, expects: expects, own: [32]byte(private.PublicKey().Bytes())}, nil
}

func (r *rekeyRound) frame(step byte, value []byte) []byte {
	b := make([]byte, rekeySize)
	b[0] = step
	binary.BigEndian.PutUint32(b[1:], r.number)
	copy(b[5:], value)
	return b
}

// derive makes the keys for r.secret. They are bound to both nodes, the kind of link and the direction.
func (r *rekeyRound) derive(l *link, sending bool) (*linkKeys, error) {
	sender, receiver := fmt.Appendf(nil, "%s %x ", l.self, r.own), fmt.Appendf(nil, "%s %x ", l.peer, r.peer)
	if !sending {
		sender, receiver = receiver, sender
	}
	keys, err := r.keys(r.peer, fmt.Appendf(nil, "rekey %d %s", l.kind, sender), receiver)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errMalformed, err) // the peer's X25519 key is invalid
	}
	return keys, nil
}

func (r *rekeyRound) sealer() *sealer {
	if r.secret == nil {
		return nil
	}
	return &sealer{aead: r.derived.clientFrames}
}

// reviewKeys applies the node's secrets to a link.
func (m *mesh) reviewKeys(l *link) {
	l.keys.mu.Lock()
	defer l.keys.mu.Unlock()
	if err := l.reviewKeysLocked(m.identity()); err != nil {
		l.close(err)
	}
}

func (l *link) reviewKeysLocked(id identity) (err error) {
	k := &l.keys
	if !id.accepts(k.read) || !id.accepts(k.write) {
		return errSecretRemoved
	}
	switch {
	case bytes.Equal(k.write, id.secret):
		k.out = nil
	case k.out == nil || !bytes.Equal(k.out.secret, id.secret):
		k.rounds++
		if k.out, err = newRekeyRound(k.rounds, rekeyAnswer); err != nil {
			return err
		}
		k.out.secret = id.secret
		if err := l.send(frameRekey, k.out.frame(rekeyOffer, k.out.own[:]), false); err != nil {
			return err
		}
	}
	return l.checkProofLocked(id)
}

// checkProofLocked accepts the peer's new secret if it is one of ours. Otherwise the proof is
// kept, since the operator may still add the secret.
func (l *link) checkProofLocked(id identity) error {
	r := l.keys.in
	if r == nil || r.proof == nil {
		return nil
	}
	for _, r.secret = range id.accepted() {
		keys, err := r.derive(l, false)
		if err != nil {
			return err
		}
		if hmac.Equal(keys.clientConfirm, r.proof) {
			r.derived, r.proof = keys, nil
			return l.send(frameRekey, r.frame(rekeyAccept, keys.serverConfirm(helloOK)), false)
		}
	}
	return nil
}

// rekeyFrame handles a frameRekey body. The link's reader calls it.
func (m *mesh) rekeyFrame(l *link, body []byte) (err error) {
	if len(body) != rekeySize || body[0] > rekeySwitch {
		return errMalformed
	}
	step, number, value := body[0], binary.BigEndian.Uint32(body[1:]), [32]byte(body[5:])
	k := &l.keys
	k.mu.Lock()
	defer k.mu.Unlock()
	switch step {
	case rekeyAnswer, rekeyAccept:
		if k.out == nil || k.out.number != number {
			return nil // the secret has changed again since that round began
		}
		return l.advanceWriteLocked(step, value)
	case rekeyOffer:
		if k.in, err = newRekeyRound(number, rekeyProof); err != nil {
			return err
		}
		k.in.peer = value
		return l.send(frameRekey, k.in.frame(rekeyAnswer, k.in.own[:]), false)
	}
	r := k.in
	if r == nil || r.number != number || r.expects != step {
		return errMalformed
	}
	if step == rekeyProof {
		r.proof, r.expects = value[:], rekeySwitch
		if err = l.checkProofLocked(m.identity()); err == nil && r.derived == nil {
			m.complain("node "+l.peer.id, errSecretUnknown)
		}
		return err
	}
	if r.derived == nil {
		return errMalformed
	}
	l.frames.seal, k.read, k.in = r.sealer(), r.secret, nil
	return l.reviewKeysLocked(m.identity()) // the secret may have been removed since it was accepted
}

// advanceWriteLocked handles the receiver's steps of the round that this side began.
func (l *link) advanceWriteLocked(step byte, value [32]byte) (err error) {
	r := l.keys.out
	if step != r.expects {
		return errMalformed
	}
	if step == rekeyAnswer {
		r.peer, r.expects = value, rekeyAccept
		if r.derived, err = r.derive(l, true); err != nil {
			return err
		}
		return l.send(frameRekey, r.frame(rekeyProof, r.derived.clientConfirm), false)
	}
	if !hmac.Equal(value[:], r.derived.serverConfirm(helloOK)) {
		return errForged
	}
	l.keys.write, l.keys.out = r.secret, nil
	l.switchSealer(r.frame(rekeySwitch, nil), r.sealer())
	return nil
}

// sealerChange tells the writer to use another sealer from an offset in the send buffer.
type sealerChange struct {
	at   int
	next *sealer
}

// switchSealer queues the last frame for the present sealer.
func (l *link) switchSealer(last []byte, next *sealer) {
	l.mu.Lock()
	if l.err == nil {
		l.pending = append(appendFrameHeader(l.pending, frameRekey, len(last)), last...)
		l.changes = append(l.changes, sealerChange{len(l.pending), next})
	}
	l.mu.Unlock()
	l.poke()
}

// writeChanging is writeAll for frames between which the sealer may change.
func (l *link) writeChanging(frames []byte, changes []sealerChange, sealed []byte) (_ []byte, err error) {
	done := 0
	for _, c := range changes {
		if sealed, err = l.writeAll(frames[done:c.at], sealed); err != nil {
			return sealed, err
		}
		l.seal, done = c.next, c.at
	}
	return l.writeAll(frames[done:], sealed)
}
