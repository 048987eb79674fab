package datasync

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestSpool(t *testing.T) {
	testrun.Tier2(t)
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	s := newSpool(t.Context())
	defer s.close()
	want := bytes.Repeat([]byte("0123456"), segmentSize/6)
	go func() {
		defer s.end()
		for rest := want; len(rest) > 0; {
			n, err := s.Write(rest[:min(len(rest), 100_000)])
			if err != nil {
				t.Error(err)
				return
			}
			rest = rest[n:]
		}
	}()
	got, err := io.ReadAll(s)
	require.NoError(t, err)
	require.True(t, bytes.Equal(want, got))
	require.Len(t, s.segments, 1, "the first segment is freed")
	names, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, names)
}

func TestSpoolErrors(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()+"/missing")
	ctx, cancel := context.WithCancelCause(t.Context())
	s := newSpool(ctx)
	_, err := s.Write([]byte("x"))
	require.ErrorContains(t, err, "set TMPDIR")
	cause := errors.New("abandoned")
	go cancel(cause)
	_, err = s.Read(make([]byte, 1))
	require.Equal(t, cause, err)
}
