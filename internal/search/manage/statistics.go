package manage

import (
	"context"
	"encoding/json"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/search/catalog"
)

const statisticsService = "search.info/1"

// FT.INFO waits for earlier writes, so that it counts them. Clients also poll it for the progress
// of a long build, so it then gives up early and reports that the index is being built.
const (
	writesPatience   = 5 * time.Second
	progressPatience = 250 * time.Millisecond
	shardsPatience   = 3 * writesPatience
)

// statistics describe an index on one or all shards. Nodes exchange them as JSON.
type statistics struct {
	Counts   counts
	Indexing bool
	Paused   bool    // a build waits for memory
	Progress float64 // from 0 to 1, of the slowest shard
	Failures failures
	ByField  map[int]failures // by the field's position
}

// counts add up over the shards. New ones go to the end.
type counts [countKinds]int64

const (
	documents = iota
	deletedDocuments
	terms
	records
	positions
	merges
	postingBytes
	documentBytes
	valueBytes
	keyTableBytes
	vectorBytes
	totalBytes
	uses
	indexingMicroseconds
	countKinds
)

// failures are attempts to index a document. The texts are bytes, which JSON does not alter.
type failures struct {
	Count              int64
	LastError, LastKey []byte
}

func (f failures) plus(other failures) failures {
	if other.Count == 0 {
		return f
	}
	other.Count += f.Count
	return other
}

func (s *statistics) add(shard *statistics) {
	for i, n := range shard.Counts {
		s.Counts[i] += n
	}
	s.Indexing = s.Indexing || shard.Indexing
	s.Paused = s.Paused || shard.Paused
	s.Progress = min(s.Progress, shard.Progress)
	s.Failures = s.Failures.plus(shard.Failures)
	for field, f := range shard.ByField {
		s.ByField[field] = s.ByField[field].plus(f)
	}
}

// collect adds up the statistics of all shards.
func (m *Manager) collect(x *core.Ctx, name string) (index *catalog.Index, total *statistics, err error) {
	if _, err := m.Lookup(x, name); err != nil { // this answer needs no other node
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), shardsPatience)
	defer cancel()
	var answers [][]byte
	err = m.o.Fanout.Run(ctx, x, fanout.Options{}, func(round *fanout.Round) (err error) {
		if index, err = m.Lookup(x, name); err == nil {
			answers, err = round.All(statisticsService, requestFor(index))
		}
		return err
	})
	if err != nil {
		return nil, nil, withCode(err)
	}
	total = &statistics{Progress: 1, ByField: map[int]failures{}}
	for _, answer := range answers {
		var shard statistics
		if err := json.Unmarshal(answer, &shard); err != nil {
			return nil, nil, errtext.Phrase("ERR A shard sent invalid statistics: %v", err)
		}
		total.add(&shard)
	}
	return index, total, nil
}

func (m *Manager) answerStatistics(ctx context.Context, r *fanout.Request) ([]byte, error) {
	index, err := m.requested(r, core.KeyAccess)
	if err != nil {
		return nil, err
	}
	patience := writesPatience
	if status, _ := m.o.Indexer.Status(r.DB, index.Name); status.Indexing {
		patience = progressPatience
	}
	reader, behind := m.open(ctx, r, index, patience)
	status, exists := m.o.Indexer.Status(r.DB, index.Name)
	if behind == nil {
		status.Info = reader.View().Info()
		status.Progress = 1
		reader.Close()
	}
	if !exists {
		return nil, errOtherDefinition
	}
	info := &status.Info
	s := statistics{
		Counts: counts{
			documents: info.Documents, deletedDocuments: info.Deleted, terms: info.Terms, records: info.Records, positions: info.Positions,
			merges: info.Merges, postingBytes: info.PostingBytes, documentBytes: info.DocumentBytes, valueBytes: info.ValueBytes,
			keyTableBytes: info.KeyTableBytes, vectorBytes: info.VectorBytes, totalBytes: status.Memory,
			uses: status.Uses, indexingMicroseconds: status.IndexingTime.Microseconds(),
		},
		Indexing: behind != nil, Paused: status.Paused, Progress: status.Progress,
		Failures: failures{status.Failures, []byte(status.LastError), []byte(status.LastErrorKey)},
		ByField:  map[int]failures{},
	}
	for name, f := range status.FieldFailures {
		s.ByField[index.FieldIndex(name)] = failures{f.Count, []byte(f.LastError), []byte(f.LastKey)}
	}
	return json.Marshal(s)
}
