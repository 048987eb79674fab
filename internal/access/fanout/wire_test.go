package fanout

import (
	"testing"

	"github.com/stretchr/testify/require"
)

var sampleMessage = &message{
	op: opReadReplica, node: "n", timeout: 7, client: client{"u", true, 3, "c", "a"}, token: "t",
	position: position{"r", 9}, slots: setOf(1, 2, 5), service: "s", payload: []byte("p"),
}

var sampleReport = &report{position: position{"r", 9}, whole: setOf(1), importing: setOf(2), departures: []departure{{5, "b", true}}}

func TestFormatIsStable(t *testing.T) {
	const message = "\x02\x01n\x07\x01u\x01\x03\x01c\x01a\x01t\x01r\x09\x02\x01\x02\x05\x05\x01s\x01p"
	require.Equal(t, message, string(sampleMessage.encode()))
	require.Equal(t, "\x01r\x09\x01\x01\x01\x01\x02\x02\x01\x05\x01b\x01", string(sampleReport.encode()))
	decoded, err := decodeMessage([]byte(message + "later fields"))
	require.NoError(t, err)
	require.Equal(t, sampleMessage, decoded)
	for n := range len(message) {
		_, err := decodeMessage([]byte(message[:n]))
		require.Error(t, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sampleMessage.encode())
	f.Add(sampleReport.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, err := decodeMessage(b); err == nil {
			again, err := decodeMessage(m.encode())
			require.NoError(t, err)
			require.Equal(t, m.encode(), again.encode())
		}
		if r, err := decodeReport("b", b); err == nil {
			_, _ = planByReports([]*report{r}, setOf(1, 5))
		}
		_ = checkDisjoint([][]byte{b})
	})
}
