package appgen

import "math/rand/v2"

// Probe deletes every record of one data set that was written with a short TTL. After the idle phase, a server counts
// a key or field as expired during the probe only if it had not freed it yet. Its batches go to the clients in turn.
type Probe struct {
	Requests int
	Bytes    float64 // the estimated memory of one expired key or field

	g       *Generator
	index   int // of the data set
	batches int
	next    [Clients]int
}

// ProbePipeline is the number of requests in a batch of a Probe.
const ProbePipeline = 128

// Probes returns a probe for each data set with short TTLs. Call it after the last batch.
func (g *Generator) Probes() []*Probe {
	var probes []*Probe
	for i, d := range g.app.datasets {
		if !d.shortLived() {
			continue
		}
		p := &Probe{g: g, index: i}
		most := 0
		for client := range Clients {
			most = max(most, g.parts[client][i].written)
			if d.fieldTTL.short() {
				p.next[client] = d.keys
			}
		}
		p.Requests = (most/ProbePipeline + 1) * ProbePipeline * Clients
		p.Bytes = d.writtenBytes() / float64(Clients*d.records) * growth.Seconds() / Active.Seconds()
		if d.fieldTTL.short() {
			p.Bytes /= float64(d.width)
		}
		probes = append(probes, p)
	}
	return probes
}

// Fill overwrites dst with the next n requests.
func (p *Probe) Fill(dst []byte, n int, _ *rand.Rand) []byte {
	g, client := p.g, p.batches%Clients
	g.out = encoder{buf: dst[:0]}
	if p.batches < Clients {
		g.logIn(client)
	}
	for part := &g.parts[client][p.index]; g.out.requests < n; p.next[client]++ {
		if part.fieldTTL.short() {
			part.removeElements(p.next[client])
		} else {
			part.begin("DEL", p.next[client], 0)
		}
	}
	p.batches++
	return g.out.buf
}
