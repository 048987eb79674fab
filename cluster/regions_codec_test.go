package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/internal/region"
	"clusternode/internal/sharedstate"
)

var (
	goldenGeneration   = recency.Generation{Epoch: 300, Boot: 7, Promotion: 2<<32 | 0x11121314}
	goldenRegionRecord = region.Record{
		Name: "west", First: "east", Claims: 2<<32 | 0x11121314, Data: 1<<32 | 5, Synced: true,
		Imported: region.Mark{History: 0x21222324, Generation: goldenGeneration, Offset: 0x3132333435},
	}
	goldenRegions = region.Document{Active: "east", Next: "west", Leaving: "east", Promotion: 2<<32 | 0x11121314, Promoted: "east", Detached: []string{"north"}, Ended: true}
)

func goldenRegionMessages() map[string]regionMessage {
	report := copyReport{boot: goldenVersion.Boot, digest: 0x4142, loading: true, sharedVersion: 300, sharedSum: sharedstate.Sum{1, 2, 3}, Copy: region.Copy{
		Slots: goldenSlots(3, 100, 1), Former: goldenSlots(200, 300, 1), Epoch: 301, Defect: successor.Obsolete,
		Serving: true, Lag: 80 * time.Millisecond,
		Data: recency.Copy{ID: 0x21222324, Offset: 0x3132333435, Resumed: 9, Generation: goldenGeneration, Running: true},
	}}
	return map[string]regionMessage{
		"ask-copy":     {step: regionAskCopy, token: 0x1112},
		"copy":         {step: regionCopy, token: 0x1112, report: report},
		"take":         {step: regionTake, token: 0x1112, report: report},
		"ask-owners":   {step: regionAskOwners, token: 0x1112, knowledge: goldenKnowledge},
		"ask-offset":   {step: regionAskOffset, token: 0x1112},
		"offset":       {step: regionOffset, token: 0x1112, end: Position{0x21222324, 0x3132333435}},
		"owners-saved": {step: regionOwnersSaved, token: 0x1112},
	}
}

// checkRegionMessages is the part of TestGoldenMessages about regions.
func checkRegionMessages(g *goldenMessages) {
	for name, o := range goldenRegionMessages() {
		checkMessage(g, "region/"+name, o.append(nil), o, parseRegionMessage)
	}
	request := votersMessage{step: votersRegion, gen: goldenDocument.gen, version: 300, number: uint64(region.Switch), region: "west"}
	checkMessage(g, "voters/region", request.append(nil), request, parseVotersMessage)
	origin := originMessage{0x21222324, 9, goldenGeneration}
	checkMessage(g, "origin/promoted", origin.append(nil), origin, parseOrigin)
	d := goldenDocument
	d.regions = goldenRegions
	checkMessage(g, "document/regions", d.append([]byte{byte(kindDocument)}), d, parseDocument)
}

func FuzzRegionWire(f *testing.F) {
	for _, o := range goldenRegionMessages() {
		f.Add(o.append(nil)[1:])
	}
	f.Add(encodeRegion(&goldenRegionRecord))
	f.Add(appendRegions(nil, &goldenRegions))
	f.Fuzz(func(t *testing.T, b []byte) {
		if o, err := parseRegionMessage(b); err == nil {
			again, err := parseRegionMessage(o.append(nil)[1:])
			require.NoError(t, err)
			require.Equal(t, o, again)
		}
		r := reader{b: b}
		if rec := r.regionRecord(); r.end() == nil && rec != (region.Record{}) {
			require.Equal(t, rec, (&reader{b: encodeRegion(&rec)}).regionRecord())
		}
		r = reader{b: b}
		if d := r.regions(); !r.bad {
			require.Equal(t, d, (&reader{b: appendRegions(nil, &d)}).regions())
		}
	})
}
