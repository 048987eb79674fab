package archive

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// vanishing is a directory store that loses its files just before a write.
type vanishing struct {
	store.Store
	dir string
}

func (v vanishing) Put(ctx context.Context, name string, data []byte) error {
	if err := os.RemoveAll(v.dir); err != nil {
		return err
	}
	if err := os.Mkdir(v.dir, 0o700); err != nil {
		return err
	}
	return v.Store.Put(ctx, name, data)
}

func TestAMountThatVanishesDuringAProbeIsNoticed(t *testing.T) {
	dir := t.TempDir()
	s, err := store.Open(store.Location{URL: "file://" + dir})
	require.NoError(t, err)
	first, err := probe(t.Context(), mount{s})
	require.NoError(t, err)
	_, err = probe(t.Context(), mount{vanishing{s, dir}})
	require.NoError(t, err)
	second, err := probe(t.Context(), mount{s})
	require.NoError(t, err)
	require.True(t, format.OtherStore(first, second), "%v and %v", first, second)
}
