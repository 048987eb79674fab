package idmp

import (
	"bytes"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"
)

// The IDs are from DUMP payloads of Redis 8.8.
func TestAuto(t *testing.T) {
	for fields, want := range map[string]string{
		"a,c":         "893fd0cf5414759ee1ddbfcd0814bd69",
		"ac,":         "447d86aa1c37610610af077255dc4ccf",
		",ac":         "c94fd678c2c2cc9eda3078a65fee502e",
		",":           "1a9f7ebbaea1d61d30b6b8daa3e38da7",
		"a,c,a,c":     "d0574688281806d26014f38b40187677",
		"a,c,b,d":     "54bbe5a38ddd51c341f8af3a9f71970f",
		"b,d,a,c":     "54bbe5a38ddd51c341f8af3a9f71970f",
		"a,c,a,c,a,c": "d9979a477c3c7fcc41c9aa59483c37e1",
	} {
		require.Equal(t, want, hex.EncodeToString(Auto(bytes.Split([]byte(fields), []byte(",")))), fields)
	}
}
