package cluster

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"clusternode/slots"
)

// openSlot is the state of a slot that is migrating to, or importing from, a peer.
type openSlot struct {
	peer      string
	importing bool
}

type openSlots map[slots.Slot]openSlot

// openSlotsMessage is the body of kindOpenSlots:
//
//	version 24 | length uvarint, record | entries: slot and flags 2, [peer 20]
//
// Entries are grouped by peer; only the first of a group names it.
type openSlotsMessage struct {
	version Version // Seq counts the changes of the sender's slots
	record  []byte  // the sender's, so that a slot is closed and claimed in one step
	open    openSlots
}

const (
	entryImporting = 1 << 14
	entryHasPeer   = 1 << 15
)

// append encodes the message. It fits MaxMessage with all slots open to 1,000 different peers.
func (o *openSlotsMessage) append(b []byte) []byte {
	b = appendVersion(append(b, byte(kindOpenSlots)), o.version)
	b = append(binary.AppendUvarint(b, uint64(len(o.record))), o.record...)
	groups := map[string][]uint16{}
	for _, s := range sortedKeys(o.open) {
		entry, state := uint16(s), o.open[s]
		if state.importing {
			entry |= entryImporting
		}
		groups[state.peer] = append(groups[state.peer], entry)
	}
	for _, peer := range sortedKeys(groups) {
		b = appendID(binary.BigEndian.AppendUint16(b, groups[peer][0]|entryHasPeer), peer)
		for _, entry := range groups[peer][1:] {
			b = binary.BigEndian.AppendUint16(b, entry)
		}
	}
	return b
}

func parseOpenSlots(body []byte) (openSlotsMessage, error) {
	r := reader{b: body}
	o := openSlotsMessage{r.version(), r.take(int(r.uvarint(maxRecord))), openSlots{}}
	for peer := ""; len(r.b) > 0 && !r.bad; {
		entry := r.u16()
		if entry&entryHasPeer != 0 {
			peer = r.id()
		}
		if peer == "" {
			return o, ErrWire
		}
		o.open[slots.Slot(entry%slots.Count)] = openSlot{peer, entry&entryImporting != 0}
	}
	return o, r.end()
}

// openSlotsAck is the body of kindOpenSlotsAck.
type openSlotsAck struct {
	version Version // of the message
	replica Version // of the replica's record: a restart or another primary voids the acknowledgement
}

func (a openSlotsAck) append(b []byte) []byte {
	return appendVersion(appendVersion(append(b, byte(kindOpenSlotsAck)), a.version), a.replica)
}

func parseOpenSlotsAck(body []byte) (openSlotsAck, error) {
	r := reader{b: body}
	a := openSlotsAck{r.version(), r.version()}
	return a, r.end()
}

// appendConf appends node-open-slots. The entries are not on the replica's own
// line, because an older release would load them and never close them.
func (open openSlots) appendConf(b []byte) []byte {
	sep := " " + varOpenSlots + " "
	for _, s := range sortedKeys(open) {
		state := "m"
		if open[s].importing {
			state = "i"
		}
		b = fmt.Appendf(b, "%s%d:%s:%s", sep, s, state, open[s].peer)
		sep = ","
	}
	return b
}

// parseOpenSlots reads the value of node-open-slots.
func (s *Saved) parseOpenSlots(text string) error {
	s.open = openSlots{}
	for item := range strings.SplitSeq(text, ",") {
		f := strings.Split(item, ":")
		slot, err := strconv.ParseUint(f[0], 10, 16)
		if err != nil || slot >= slots.Count || len(f) != 3 || f[1] != "m" && f[1] != "i" || !ValidID(f[2]) {
			return fmt.Errorf("bad entry %.100q", item)
		}
		s.open[slots.Slot(slot)] = openSlot{f[2], f[1] == "i"}
	}
	return nil
}
