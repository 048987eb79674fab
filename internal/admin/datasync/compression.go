package datasync

import (
	"cmp"
	"errors"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/savings"
)

const (
	// sampleKeys is the number of random keys that are drawn from all sources together, in pipelines of drawBatch.
	sampleKeys = 8192
	drawBatch  = 128
	// leastDraws is for each database that is sampled, and mostDatabases bounds those on one source.
	leastDraws    = drawBatch
	mostDatabases = 32
)

// compressedSize is the memory of a source's keys on a target with value-compression.
type compressedSize struct {
	// likely assumes that the sample is typical. least also assumes that the large values which it has missed take no
	// memory, because they could shrink by any factor.
	likely, least float64
}

// drawnKeys are the sums of a sample, scaled to a whole source.
type drawnKeys struct {
	candidates float64 // the memory of the keys that were read
	others     float64 // the memory of those that cannot be compressed
}

// sampleSources estimates the size of each source on a target with the given limits.
func (y *Syncer) sampleSources(sources []syncNode, limits savings.Limits) ([]compressedSize, error) {
	estimator := savings.NewEstimator(savings.SampleBytes)
	drawn := make([]drawnKeys, len(sources))
	for i, n := range sources {
		databases := databasesIn(n.info)
		slices.SortFunc(databases, func(a, b database) int { return cmp.Compare(b.keys, a.keys) })
		sampled := 0
		for _, db := range databases {
			_, copied := y.target.accepts.Layout.Databases.Target(int(db.index))
			if !copied || sampled == mostDatabases {
				continue
			}
			sampled++
			share := float64(db.keys) / float64(max(n.keys, 1)) / float64(len(sources))
			s := databaseSampler{n: n, db: db, limits: limits, estimator: estimator, sums: &drawn[i]}
			if err := n.InDatabase(int(db.index), func() error { return s.run(share) }); err != nil {
				return nil, err
			}
		}
	}
	shares := estimator.Shares()
	sizes := make([]compressedSize, len(sources))
	for i, n := range sources {
		plain, stored := drawn[i].others+drawn[i].candidates, drawn[i].others+drawn[i].candidates*(1-shares[n.Addr])
		sizes[i].likely = float64(n.plainMemory())
		if plain > 0 {
			sizes[i].likely *= stored / plain
		}
		sizes[i].least = min(stored, sizes[i].likely)
	}
	return sizes, nil
}

// databaseSampler reads random keys of the selected database.
type databaseSampler struct {
	n         syncNode
	db        database
	limits    savings.Limits
	estimator *savings.Estimator
	sums      *drawnKeys
}

// run uses a share of the bounds for keys and bytes.
func (s *databaseSampler) run(share float64) error {
	candidates, drawn, otherBytes, err := s.draw(max(int(share*sampleKeys), leastDraws))
	if err != nil || drawn == 0 {
		return err
	}
	var values []savings.Value
	left := int64(share * savings.SampleBytes)
	err = savings.Dump(s.n.Conn, s.limits, candidates, func(_ int, v savings.Value) bool {
		values = append(values, v)
		left -= v.Memory
		return left > 0
	})
	weight := float64(s.db.keys) / float64(drawn)
	s.sums.others += weight * float64(otherBytes)
	for _, v := range values {
		weight := weight * float64(len(candidates)) / float64(len(values))
		s.estimator.Add(savings.Place{Node: s.n.Addr, DB: int(s.db.index)}, v, weight)
		s.sums.candidates += weight * float64(v.Memory)
	}
	return err
}

// draw returns the different random keys that may be compressible, the number of all, and the memory of the others.
func (s *databaseSampler) draw(count int) (candidates []savings.Key, drawn int, otherBytes int64, err error) {
	seen := map[string]bool{}
	for range count / drawBatch {
		names, err := s.n.Conn.All(slices.Repeat([][]string{{"RANDOMKEY"}}, drawBatch)...)
		if err != nil {
			return nil, 0, 0, err
		}
		var commands [][]string
		for _, name := range names {
			if !name.Null && !seen[name.Str] {
				seen[name.Str] = true
				commands = append(commands, []string{"TYPE", name.Str}, []string{"MEMORY", "USAGE", name.Str})
			}
		}
		replies, err := s.n.Conn.All(commands...)
		if err != nil {
			return nil, 0, 0, err
		}
		for i := 0; i < len(replies); i += 2 {
			key := savings.Key{Name: commands[i][1], Memory: client.IntegerOf(replies[i+1])}
			if s.limits.MayCompress(replies[i].Str, key.Memory) {
				candidates = append(candidates, key)
			} else {
				otherBytes += key.Memory
			}
		}
	}
	return candidates, len(seen), otherBytes, nil
}

// isWithheld reports whether a source has refused the commands of a sample.
func isWithheld(err error) bool {
	return errors.Is(err, savings.ErrWithheld) || client.IsForbidden(client.ErrorReply(err))
}
