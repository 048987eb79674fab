//go:build oracle

package store

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/s3server"
	"clusternode/internal/testing/testrun"
)

// interrupter is a reader that calls itself and ends.
type interrupter func()

func (f interrupter) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestSeaweedFS(t *testing.T) {
	testrun.Tier3(t)
	ctx, server := t.Context(), s3server.Start(t)
	s3server.SetCredentials()
	open := func(t *testing.T) Streaming {
		return mustOpen(t, Location{URL: server.URL(t.Name()), Endpoint: server.Endpoint})
	}
	conformance(t, open, 1010, firstPartSize+100)

	t.Run("pages of nested folders", func(t *testing.T) {
		s := open(t)
		var all []string
		for i := range 32 {
			all = append(all, strings.Join(strings.Split(fmt.Sprintf("%05b", i), ""), "/"))
			require.NoError(t, s.Put(ctx, all[i], []byte("x")))
		}
		for size := 1; size <= 9; size++ {
			s.(*bucket).pageSize = size
			require.Equal(t, all, mustList(t, s, "", ""), size)
			require.Equal(t, all[19:], mustList(t, s, "1/", all[18]), size)
			folders, err := s.Folders(ctx, "1/0/")
			require.NoError(t, err)
			require.Equal(t, []string{"0", "1"}, folders, size)
		}
	})
	t.Run("flaky", func(t *testing.T) {
		endpoint := server.Flaky(t, 1).Endpoint
		open := func(t *testing.T) Streaming {
			return mustOpen(t, Location{URL: server.URL(t.Name()), Endpoint: endpoint})
		}
		conformance(t, open, 1010, firstPartSize+100)
		s := mustOpen(t, Location{URL: server.URL("folders"), Endpoint: endpoint})
		var want []string
		for i := range 150 {
			want = append(want, fmt.Sprintf("%03d", i))
			require.NoError(t, s.Put(ctx, want[i]+"/a/x", []byte("x")))
		}
		s.(*bucket).pageSize = 2
		folders, err := s.Folders(ctx, "")
		require.NoError(t, err)
		require.Equal(t, want, folders)
		require.Len(t, mustList(t, s, "", ""), len(want))
	})
	t.Run("interrupt", func(t *testing.T) {
		uploads := func() string {
			reply, err := server.Request(http.MethodGet, "?uploads", nil)
			require.NoError(t, err)
			return reply
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		content := io.MultiReader(bytes.NewReader(noise(firstPartSize+1)), interrupter(func() {
			require.Contains(t, uploads(), "<Upload>")
			cancel()
		}))
		require.ErrorIs(t, open(t).Upload(ctx, "x", content), context.Canceled)
		require.NotContains(t, uploads(), "<Upload>")
	})
	t.Run("credentials", func(t *testing.T) {
		t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
		require.ErrorContains(t, open(t).Put(ctx, "x", []byte("x")), "the store refused the credentials (SignatureDoesNotMatch: ")
	})
	t.Run("bucket", func(t *testing.T) {
		_, err := mustOpen(t, Location{URL: "s3://missing", Endpoint: server.Endpoint}).Get(ctx, "x", 1)
		require.ErrorContains(t, err, "the bucket missing does not exist")
		require.NotErrorIs(t, err, fs.ErrNotExist)
	})
	t.Run("outages", func(t *testing.T) {
		t.Setenv("AWS_REGION", "")
		front := server.Front(t)
		at := Location{URL: server.URL(t.Name()), Endpoint: front.Endpoint}
		s := mustOpen(t, at)
		front.Set(s3server.Absent)
		require.ErrorContains(t, s.Put(ctx, "x", nil), "cannot reach the store")
		front.Set(s3server.Slow)
		require.NoError(t, s.Put(ctx, "x", nil))
	})
}
