package snapshot

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
)

type loadedHost struct {
	Host
	load ClientLoad
}

func (h loadedHost) Load() ClientLoad { return h.load }
func (h loadedHost) EventLoops() int  { return 1 }

func TestOnlyStreamedSnapshotsRest(t *testing.T) {
	rest := func(form Form, keyUses float64, cpus int) time.Duration {
		run := &snapshotRun{turn: turn{s: &Service{host: loadedHost{load: ClientLoad{KeyUses: keyUses}}}}}
		run.add(&wish{sink: &Request{Form: form, Sink: io.Discard}})
		return run.turn.restAfter(2*time.Millisecond, cpus, 0)
	}
	require.Equal(t, 3*time.Millisecond, rest(Form{}, 1000, 2), "for a replica")
	require.Zero(t, rest(Form{}, 0, 2), "without clients")
	require.Zero(t, rest(Form{}, 1000, 3), "with a free CPU")
	require.Zero(t, rest(Form{Base: BaseCommands}, 1000, 2), "for the AOF")
}

func TestPausesShrinkWithUrgency(t *testing.T) {
	s := &Service{host: loadedHost{load: ClientLoad{KeyUses: 1000}}}
	for name, turn := range map[string]turn{
		"replica": {s: s, sends: true}, "migration": {s: s, moves: true}, "file on a shared CPU": {s: s, yielded: time.Millisecond},
	} {
		full := turn.restAfter(time.Second, 1, 0)
		require.Positive(t, full, name)
		require.Equal(t, full/2, turn.restAfter(time.Second, 1, 0.5), name)
		require.Zero(t, turn.restAfter(time.Second, 1, 1), name)
	}
}

func TestUrgencyFollowsWhatWaitsForTheSnapshot(t *testing.T) {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	defer ks.Close()
	s := &Service{ks: ks, cfg: config.New(), repl: new(replstate.State), host: loadedHost{}}
	s.repl.Init()
	require.NoError(t, s.cfg.Set([]config.Pair{{Name: "client-output-buffer-limit", Value: "replica 16000 8000 60"}}, true))
	var snap *keyspace.Snapshot
	ks.Gate(func() { snap, err = ks.Snapshot(keyspace.SnapshotOptions{}) })
	require.NoError(t, err)
	defer func() { snap.Close(); <-snap.Done() }()
	run := &snapshotRun{turn: s.newTurn(snap)}
	for _, want := range []float64{0, 0.5, 1, 1} {
		require.Equal(t, want, run.turn.urgency())
		s.repl.Stream.AppendRaw(make([]byte, 500))
	}
	run.add(&wish{sink: &Request{Buffered: func() int64 { return 250 }}})
	require.Equal(t, 0.25, run.turn.urgency(), "a migration buffers only the writes to its slots")

	s.snaps.queue = []*wish{{sink: new(Request)}}
	run.turn.since = time.Time{}
	run.turn.giveWay()
	require.True(t, run.turn.urgent, "a replica waits for the next snapshot")
}
