package proxy

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"clusternode/pubsub"
)

// overlapPhase says what happens to the messages of two backends that have the same subscriptions.
type overlapPhase uint8

const (
	joining  overlapPhase = iota // the old backend may have messages that the new one does not get
	shared                       // the new backend gets each message of the old one
	switched                     // the new backend may have messages that the old one does not get
)

// overlap removes duplicates while subscriptions whose messages come over the cluster bus are on two backends. The
// client gets all messages of the old backend, and then those that only the new one has. Messages have no IDs, so they
// are compared by content. Equal ones may therefore be repeated, but none is lost.
type overlap struct {
	from, to *backend
	keys     map[subscriptionKey]bool
	phase    overlapPhase
	ahead    map[[sha256.Size]byte]int // messages that the client has, and that the new backend has yet to send
	held     [][]byte
}

var messageKinds = map[string]pubsub.Kind{"message": pubsub.Channel, "pmessage": pubsub.Pattern, "smessage": pubsub.Shard}

func bulkText(element []byte) string {
	_, text := cutHeader(element)
	return string(bytes.TrimSuffix(text, []byte("\r\n")))
}

// take reports whether a message must not go to the client now. o may be nil.
func (o *overlap) take(b *backend, message []byte) bool {
	if o == nil || b != o.from && b != o.to {
		return false
	}
	elements := elementsOf(message)
	if len(elements) < 3 {
		return false
	}
	kind, known := messageKinds[bulkText(elements[0])]
	switch {
	case !known || !o.keys[subscriptionKey{kind, bulkText(elements[1])}]:
		return false
	case b == o.from:
		if o.phase != joining {
			o.ahead[sha256.Sum256(message)]++
		}
		return false
	case o.phase == switched:
		o.held = append(o.held, slices.Clone(message))
	default:
		o.ahead[sha256.Sum256(message)]--
	}
	return true
}

// appendRest appends the messages that only the new backend has sent.
func (o *overlap) appendRest(out []byte) []byte {
	for _, message := range o.held {
		digest := sha256.Sum256(message)
		if o.ahead[digest] > 0 {
			o.ahead[digest]--
		} else {
			out = append(out, message...)
		}
	}
	return out
}
