package health

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzRetainedDirs(f *testing.F) {
	f.Add("a b,c=100%2C+\r\n")
	f.Fuzz(func(t *testing.T, name string) {
		ParseRetainedDirs(name)
		dirs := []string{"/" + name, "/data/retained.2"}
		require.Equal(t, dirs, ParseRetainedDirs(FormatRetainedDirs(dirs)))
	})
}
