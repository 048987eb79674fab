package filemode

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyARestrictiveUmaskSharesWithTheGroup(t *testing.T) {
	for umask, want := range map[int][2]fs.FileMode{
		0o000: {0o600, 0o700}, 0o002: {0o600, 0o700}, 0o022: {0o600, 0o700}, 0o027: {0o640, 0o750}, 0o077: {0o600, 0o700},
	} {
		file, dir := under(umask)
		require.Equal(t, want, [2]fs.FileMode{file &^ fs.FileMode(umask), dir &^ fs.FileMode(umask)}, "%o", umask)
	}
}
