package hub

import (
	"strconv"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/slots"
)

// Notify publishes a keyspace notification, if notify-keyspace-events has its class. The channel
// __keyspace@<db>__:<key> gets the event, and __keyevent@<db>__:<event> gets the key. p is nil for housekeeping.
func (h *Hub[C, O]) Notify(p *Publisher[C, O], class core.NotifyClass, event string, db int, key []byte) {
	enabled := h.env.NotifyClasses(db)
	if enabled&class == 0 {
		return
	}
	tenant, recording := slots.TenantOf(db), h.Replays.Recording()
	if !recording && !h.Of(tenant).AnyEventReceivers() {
		return
	}
	publish := func(channel, text []byte) {
		except := exclusion[C, O]{proxied: h.host.Replica()} // the proxy gets notifications from primaries only
		if recording && !except.proxied {
			except.logged = h.Replays.Record(tenant, h.env.Pinning.Of(db, key), pubsub.EventChannel, channel, text)
		}
		var few [8]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
		if crowds := h.Of(tenant).EventReceivers(channel, few[:0]); len(crowds) > 0 {
			h.send(p, crowds, channel, text, except)
		}
	}
	var name, text [128]byte
	if enabled&config.NotifyKeyspace != 0 {
		publish(append(appendEventPrefix(name[:0], "__keyspace@", db), key...), append(text[:0], event...))
	}
	if enabled&config.NotifyKeyevent != 0 {
		publish(append(appendEventPrefix(name[:0], "__keyevent@", db), event...), key)
	}
}

// appendEventPrefix appends the name of a notification channel up to its colon.
func appendEventPrefix(b []byte, kind string, db int) []byte {
	return append(strconv.AppendInt(append(b, kind...), int64(slots.ShownDB(db)), 10), "__:"...)
}

// Notifies reports whether a notification of one of the classes in a database may reach a subscriber.
func (h *Hub[C, O]) Notifies(classes core.NotifyClass, db int) bool {
	if h.env.NotifyClasses(db)&classes == 0 {
		return false
	}
	return h.Replays.Recording() || h.Of(slots.TenantOf(db)).AnyEventReceivers()
}
