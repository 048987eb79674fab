package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestClientListFormat(t *testing.T) {
	views := []*ClientView{
		{ID: 1, Letters: [maxLetters]byte{'N'}, Reads: true},
		{ID: 2, Letters: [maxLetters]byte{'S'}, OMem: 100},
		{ID: 3, Letters: [maxLetters]byte{'P', 'e'}, Sub: [3]int{0, 1, 0}},
	}
	format := func(l ClientList) string { return l.Format(views, time.Now()) }
	require.Regexp(t, `^id=1 .* flags=N .* events=r cmd=NULL .*\nid=2 .*\nid=3 .*\n$`, format(ClientList{Type: ClientTypeAny}))
	require.Regexp(t, `^id=2 .* omem=100 tot-mem=1124 .*\n$`, format(ClientList{Type: ClientTypeReplica}))
	require.Regexp(t, `^id=3 .* flags=Pe .* psub=1 .*\n$`, format(ClientList{Type: ClientTypePubSub}))
	require.Regexp(t, `^id=3 .*\nid=1 .*\n$`, format(ClientList{Type: ClientTypeAny, IDs: []int64{3, 9, 1}}))
}
