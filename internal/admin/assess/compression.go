package assess

import (
	"math/rand/v2"
	"sync/atomic"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/compression"
)

// Collections and documents come from the private server, so the estimate of value-compression reads only strings from
// the source.

// compressionMeter collects the measured values that can be compressed.
type compressionMeter struct {
	estimator *savings.Estimator
	limits    savings.Limits   // of the private server
	decoder   *savings.Decoder // guarded by meter.mu
	weight    func(*sampledKey) float64
	// stringChance is the probability with which a sampled string is read, so that all have about SampleBytes.
	stringChance float64
	withheld     atomic.Bool // the source refuses to read strings
}

func newCompressionMeter(private *client.Conn, e *estimator, keys []*sampledKey) *compressionMeter {
	c := &compressionMeter{
		estimator: savings.NewEstimator(savings.SampleBytes), limits: savings.ReadLimits(private),
		decoder: savings.NewDecoder(), weight: e.weight,
	}
	var bytes float64
	for _, key := range keys {
		if key.typ == "string" && c.limits.MayCompress(key.typ, int64(key.size)) {
			bytes += key.size
		}
	}
	c.stringChance = savings.SampleBytes / max(bytes, savings.SampleBytes)
	return c
}

// compressionSaving is by how much value-compression has reduced the memory of a clusternode source.
func (s *source) compressionSaving() (bytes int64) {
	for _, p := range s.primaries {
		bytes += topology.CompressionSaving(p.info)
	}
	return bytes
}

// add counts the value of a key that was read with some probability.
func (c *compressionMeter) add(key *sampledKey, v savings.Value, chance float64) {
	if key.priority > 0 { // Otherwise it was not drawn.
		c.estimator.Add(savings.Place{DB: key.part.db}, v, c.weight(key)/chance)
	}
}

// sampleString reads a string of a known length, if it can be compressed and the source has room for the reply.
func (p *probe) sampleString(length int64) {
	c := p.meter.compression
	if length < compression.MinValue || length > min(compression.MaxValue, max(p.room/4, mostDumpBytes)) {
		return
	}
	p.sampled = true
	if c.withheld.Load() || rand.Float64() >= c.stringChance {
		return
	}
	reply := p.send(request{[]string{"GETRANGE", p.name, "0", formatInt(length - 1)}, 1})
	switch {
	case !reply.IsError():
		c.add(p.sampledKey, savings.String(p.name, []byte(reply.Str), p.hasTTL), c.stringChance)
	case client.IsForbidden(reply.Str):
		c.withheld.Store(true)
	}
}

// sampleStored takes the key's encoding and payload in the private server. The caller holds meter.mu.
func (p *probe) sampleStored(encoding, payload string) {
	c := p.meter.compression
	mayCompress := encoding == "listpack" || encoding == "intset" || p.typ == "ReJSON-RL" || p.typ == "hash"
	if !mayCompress || p.partial || p.sampled {
		return
	}
	if v, err := c.decoder.Decode(c.limits, len(p.name), []byte(payload), p.hasTTL); err == nil {
		p.sampled = true
		c.add(p.sampledKey, v, 1)
	}
}

// report scales the saving of the sample to data of so many bytes.
func (c *compressionMeter) report(keys []*sampledKey, bytes int64) *savings.Report {
	var measured, sampled float64
	for _, key := range keys {
		if key.priority > 0 {
			measured += c.weight(key) * key.bytes
		}
		if key.priority > 0 && key.sampled {
			sampled += c.weight(key) * key.bytes
		}
	}
	switch {
	case c.withheld.Load():
		return &savings.Report{Omitted: "the source withholds GETRANGE"}
	case measured == 0:
		return &savings.Report{Omitted: "no values could be read"}
	}
	r := new(savings.Report)
	r.SetEstimate(int64(c.estimator.Shares()[""]*sampled/measured*float64(bytes)), bytes)
	return r
}
