package cluster

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/internal/region"
)

// regionsMark begins the regions' part of the cluster document. Older releases keep it as unknown bytes.
const regionsMark = "R"

// appendRegions encodes that part, unless the mode was never on:
//
//	"R" | flags 1 | active, next, leaving, promoted: name | promotion uvarint | count uvarint, name...
func appendRegions(b []byte, d *region.Document) []byte {
	if d.Equal(&region.Document{}) {
		return b
	}
	b = appendFlags(append(b, regionsMark...), d.Ended)
	for _, name := range [...]string{d.Active, d.Next, d.Leaving, d.Promoted} {
		b = appendText(b, name)
	}
	b = binary.AppendUvarint(b, uint64(d.Promotion))
	b = binary.AppendUvarint(b, uint64(len(d.Detached)))
	for _, name := range d.Detached {
		b = appendText(b, name)
	}
	return b
}

func (r *reader) regions() (d region.Document) {
	if len(r.b) == 0 || r.b[0] != regionsMark[0] {
		return d
	}
	r.byte()
	r.flags(&d.Ended)
	d.Active, d.Next, d.Leaving, d.Promoted = r.regionName(), r.regionName(), r.regionName(), r.regionName()
	d.Promotion = r.promotion()
	for range r.uvarint(region.MaxDetached) {
		d.Detached = append(d.Detached, r.regionName())
	}
	r.bad = r.bad || d.Equal(&region.Document{}) || !d.On() && d.Switching()
	return d
}

func (r *reader) regionName() string {
	name := string(r.take(int(r.uvarint(region.MaxName))))
	r.bad = r.bad || !region.ValidName(name)
	return name
}

func (r *reader) promotion() region.Promotion {
	return region.Promotion(r.uvarint(uint64(region.MaxPromotion)))
}

func appendGeneration(b []byte, g recency.Generation) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, g.Promotion), g.Epoch), g.Boot)
}

func (r *reader) dataGeneration() recency.Generation {
	return recency.Generation{Promotion: uint64(r.promotion()), Epoch: r.uvarint(math.MaxUint64), Boot: r.uvarint(math.MaxUint64)}
}

// encodeRegion returns the value of tagRegion, or nil if there is nothing to announce. Newer releases may add fields.
//
//	flags 1 | region, first active region: name | claims, data: promotion | import: history 4, generation, offset
func encodeRegion(rec *region.Record) []byte {
	if *rec == (region.Record{}) {
		return nil
	}
	b := appendText(appendText(appendFlags(nil, rec.Synced), rec.Name), rec.First)
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(rec.Claims)), uint64(rec.Data))
	b = appendGeneration(binary.BigEndian.AppendUint32(b, rec.Imported.History), rec.Imported.Generation)
	return binary.AppendUvarint(b, uint64(rec.Imported.Offset))
}

func (r *reader) regionRecord() (rec region.Record) {
	r.flags(&rec.Synced)
	rec.Name, rec.First, rec.Claims, rec.Data = r.regionName(), r.regionName(), r.promotion(), r.promotion()
	rec.Imported = region.Mark{History: r.u32(), Generation: r.dataGeneration(), Offset: int64(r.uvarint(math.MaxInt64))}
	r.b = nil
	return rec
}

func appendConfRegions(b []byte, nodes []*node) []byte {
	sep := " " + varRegions + " "
	for _, n := range nodes {
		if value := encodeRegion(&n.rec.region); value != nil {
			b = fmt.Appendf(b, "%s%s:%x", sep, n.id, value)
			sep = ","
		}
	}
	return b
}

// parseRegions reads the value of node-regions.
func (s *Saved) parseRegions(text string) error {
	s.regions = map[string]region.Record{}
	for item := range strings.SplitSeq(text, ",") {
		id, value, _ := strings.Cut(item, ":")
		raw, err := hex.DecodeString(value)
		r := reader{b: raw}
		s.regions[id] = r.regionRecord()
		if err != nil || r.end() != nil || !ValidID(id) || len(s.regions) > maxMembers {
			return fmt.Errorf("bad entry %.100q", item)
		}
	}
	return nil
}

// regionStep is the type of a kindRegion message.
type regionStep byte

const (
	regionAskCopy     regionStep = iota + 1 // from the coordinator of a promotion
	regionCopy                              // the answer: report
	regionTake                              // an order; token is the promotion, and report has the incarnation, the slots and their epoch
	regionAskOwners                         // from a primary that is about to delete keys: knowledge
	regionOwnersSaved                       // the receiver knows the same owners, and has synced nodes.conf
	regionAskOffset                         // from a replica; token is the time on its clock
	regionOffset                            // the answer of a primary that has its lease: end
)

// measuresLag reports whether a message asks for an offset or has one. It depends on nothing in nodes.conf.
func measuresLag(body []byte) bool {
	return len(body) > 1 && kind(body[0]) == kindRegion && (regionStep(body[1]) == regionAskOffset || regionStep(body[1]) == regionOffset)
}

// regionMessage is the body of kindRegion.
type regionMessage struct {
	step  regionStep
	token uint64
	knowledge
	report copyReport
	end    Position
}

func (o *regionMessage) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(append(b, byte(kindRegion), byte(o.step)), o.token)
	switch c := &o.report; o.step {
	case regionAskOwners:
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, o.voters), o.digest)
	case regionOffset:
		b = binary.AppendUvarint(binary.BigEndian.AppendUint32(b, o.end.History), uint64(o.end.Offset))
	case regionCopy, regionTake:
		b = appendFlags(b, c.loading, c.seesVoters, c.Serving, c.Data.Empty, c.Data.Running, c.Data.Edited)
		b = append(b, byte(c.Defect))
		for _, n := range [...]uint64{c.boot.Counter, c.boot.Nonce, c.digest} {
			b = binary.BigEndian.AppendUint64(b, n)
		}
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, c.Data.ID), c.Data.Resumed)
		b = appendGeneration(b, c.Data.Generation)
		for _, n := range [...]uint64{c.Epoch, uint64(c.Data.Offset), uint64(c.Lag - region.UnknownLag)} {
			b = binary.AppendUvarint(b, n)
		}
		b = appendSlots(b, &c.Slots)
		b = append(binary.AppendUvarint(b, c.sharedVersion), c.sharedSum[:]...)
		b = appendSlots(b, &c.Former)
	}
	return b
}

func parseRegionMessage(body []byte) (regionMessage, error) {
	r := reader{b: body}
	o := regionMessage{step: regionStep(r.byte()), token: r.u64()}
	switch c := &o.report; o.step {
	case regionAskOwners:
		o.knowledge = knowledge{r.u32(), r.u64()}
	case regionCopy, regionTake:
		r.flags(&c.loading, &c.seesVoters, &c.Serving, &c.Data.Empty, &c.Data.Running, &c.Data.Edited)
		c.Defect = min(successor.Defect(r.byte()), successor.Missing)
		c.boot, c.digest = r.boot(), r.u64()
		c.Data.ID, c.Data.Resumed, c.Data.Generation = r.u32(), r.u32(), r.dataGeneration()
		c.Epoch, c.Data.Offset = r.uvarint(maxEpoch), int64(r.uvarint(math.MaxInt64))
		c.Lag = time.Duration(r.uvarint(math.MaxInt64)) + region.UnknownLag
		c.Slots = r.slots()
		c.sharedVersion, c.sharedSum = r.uvarint(maxCount), r.sum()
		c.Former = r.slots()
	case regionOffset:
		o.end = Position{r.u32(), int64(r.uvarint(math.MaxInt64))}
	case regionAskCopy, regionOwnersSaved, regionAskOffset:
	default: // left to newer releases
		return o, nil
	}
	return o, r.end()
}
