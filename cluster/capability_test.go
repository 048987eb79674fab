package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCapabilities(t *testing.T) {
	const future Capabilities = 1 << 63
	m := lone(nil)
	own, err := ParseRecord(m.own.encoded)
	require.NoError(t, err)
	require.Equal(t, ownCapabilities, own.Capabilities)
	require.True(t, m.AllSupport(ownCapabilities))

	peer := Record{ID: strings.Repeat("a", IDLen), Version: Version{Boot{Counter: 1}, 1}, Capabilities: CapFlags | future}
	receive := func(r Record) {
		require.NoError(t, m.Merge(time.Second, appendRecord([]byte{deltaFormat}, r.Append(nil))))
	}
	require.NoError(t, m.Merge(time.Second, appendMember([]byte{deltaFormat}, peer.ID, Membership{Version: 1})))
	require.False(t, m.AllSupport(CapFlags), "a member without a record")

	recalled := Record{ID: peer.ID, Version: peer.Version, Recalled: true}
	receive(recalled)
	require.False(t, m.Supports(peer.ID, CapFlags), "a record rebuilt from another node's nodes.conf")
	receive(peer)
	receive(recalled)
	require.True(t, m.Supports(peer.ID, CapFlags|future), "the original record wins")
	require.True(t, m.AllSupport(CapFlags))
	require.False(t, m.AllSupport(CapFlags|future))

	saved, err := ParseConf(m.conf())
	require.NoError(t, err)
	require.False(t, New(m.cfg, saved, time.Second, 2).Supports(peer.ID, CapFlags), "after a restart of this node")

	m.LinkUp(time.Second, peer.ID, peer.Version.Boot, "", "")
	require.True(t, m.Supports(peer.ID, CapFlags))
	peer.Version.Boot.Counter, peer.Capabilities = 2, 0
	m.LinkUp(time.Second, peer.ID, peer.Version.Boot, "", "")
	require.False(t, m.Supports(peer.ID, CapFlags), "the peer has restarted")
	receive(peer)
	require.False(t, m.AllSupport(CapFlags), "the peer was downgraded")

	require.NoError(t, m.Forget(time.Second, peer.ID))
	require.True(t, m.AllSupport(CapFlags))
}
