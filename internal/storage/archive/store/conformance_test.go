package store

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
)

func mustOpen(t testing.TB, at Location) Streaming {
	s, err := OpenStreaming(at)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

func listNames(ctx context.Context, s Store, prefix, after string) (names []string, _ error) {
	for o, err := range s.List(ctx, prefix, after) {
		if err != nil {
			return names, err
		}
		names = append(names, o.Name)
	}
	return names, nil
}

func mustList(t *testing.T, s Store, prefix, after string) []string {
	names, err := listNames(t.Context(), s, prefix, after)
	require.NoError(t, err)
	return names
}

func noise(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

// conformance checks what every store must do. open returns an empty one. many is the number of objects in a long
// listing, and large the size of a streamed object.
func conformance(t *testing.T, open func(*testing.T) Streaming, many, large int) {
	ctx := t.Context()
	t.Run("objects", func(t *testing.T) {
		s := open(t)
		for name, data := range map[string][]byte{"empty": {}, "a/b c+%2F&é": []byte("x"), "a/b/c": noise(300_000)} {
			require.NoError(t, s.Put(ctx, name, data))
			require.NoError(t, s.Put(ctx, name, data), "a retry")
			got, err := s.Get(ctx, name, int64(len(data)))
			require.NoError(t, err)
			require.True(t, bytes.Equal(data, got))
			require.Equal(t, []string{name}, mustList(t, s, name, ""))
			for o := range s.List(ctx, name, "") {
				require.EqualValues(t, len(data), o.Size)
				require.WithinDuration(t, time.Now(), o.Modified, time.Hour)
				break
			}
		}
		_, err := s.Get(ctx, "a/b/c", 299_999)
		require.ErrorIs(t, err, ErrTooLarge)
		for _, name := range []string{"missing", "missing/x", "empty/x"} {
			_, err = s.Get(ctx, name, 1)
			require.ErrorIs(t, err, fs.ErrNotExist, name)
		}
	})
	t.Run("listing", func(t *testing.T) {
		s := open(t)
		all := []string{"a/1", "a/2/x", "a/2/y", "a/3", "ab/1", "b", "c/d/e/f"}
		for _, name := range all {
			require.NoError(t, s.Put(ctx, name, []byte(name)))
		}
		for _, prefix := range []string{"", "a", "a/", "a/2", "a/2/", "b", "b/", "c/d/", "z/"} {
			for _, after := range append([]string{"", "0", "a", "a/", "a/2", "a/2/", "a/2/xx", "c/", "z"}, all...) {
				var want []string
				for _, name := range all {
					if strings.HasPrefix(name, prefix) && name > after {
						want = append(want, name)
					}
				}
				if got := mustList(t, s, prefix, after); !slices.Equal(want, got) {
					t.Errorf("prefix %q after %q: got %q, want %q", prefix, after, got, want)
				}
			}
		}
		require.NoError(t, s.Delete(ctx, "b", "missing", "missing/x"))
		for prefix, want := range map[string][]string{"": {"a", "ab", "c"}, "a/": {"2"}, "ab/": nil, "c/": {"d"}, "z/": nil} {
			got, err := s.Folders(ctx, prefix)
			require.NoError(t, err)
			require.Equal(t, want, got, prefix)
		}
	})
	t.Run("many", func(t *testing.T) {
		s := open(t)
		var all []string
		for i := range many {
			all = append(all, fmt.Sprintf("f/%d/%04d", i*3/many, i))
			require.NoError(t, s.Put(ctx, all[i], nil))
		}
		require.Equal(t, all, mustList(t, s, "", ""))
		require.Equal(t, all[2:], mustList(t, s, "f/", all[1]))
		require.NoError(t, s.Delete(ctx, all[1:]...))
		require.Equal(t, all[:1], mustList(t, s, "", ""))
	})
	t.Run("streams", func(t *testing.T) {
		s, data := open(t), noise(large)
		broken := io.MultiReader(bytes.NewReader(data), iotest.ErrReader(io.ErrUnexpectedEOF))
		require.ErrorIs(t, s.Upload(ctx, "large", broken), io.ErrUnexpectedEOF)
		require.Empty(t, mustList(t, s, "", ""))
		require.NoError(t, s.Upload(ctx, "large", bytes.NewReader(data)))
		got, err := s.Get(ctx, "large", int64(large))
		require.NoError(t, err)
		require.True(t, bytes.Equal(data, got))
	})
	t.Run("refusals", func(t *testing.T) {
		s := open(t)
		for _, name := range []string{"", ".", "../x", "a/../../x", "/x", "a//b", "a/", "a\n", "\xff", temporaryPrefix + "x"} {
			require.ErrorContains(t, s.Put(ctx, name, nil), "invalid object name")
			require.ErrorContains(t, s.Delete(ctx, name), "invalid object name")
			_, err := s.Get(ctx, name, 1)
			require.ErrorContains(t, err, "invalid object name")
		}
		_, err := listNames(ctx, s, "../", "")
		require.ErrorContains(t, err, "invalid object prefix")

		canceled, cancel := context.WithCancel(ctx)
		cancel()
		require.ErrorIs(t, s.Put(canceled, "x", nil), context.Canceled)
		require.ErrorIs(t, s.Delete(canceled, "x"), context.Canceled)
		_, err = listNames(canceled, s, "", "")
		require.ErrorIs(t, err, context.Canceled)
		_, err = s.Folders(canceled, "")
		require.ErrorIs(t, err, context.Canceled)
	})
}
