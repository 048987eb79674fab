package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// locating is a node with one linked peer, which announces the private address 172.17.0.2.
type locating struct {
	*Machine
	peer *node
}

const privateHost, publicHost = "172.17.0.2", "192.0.2.2"

func startLocating(remote string, change func(*Record)) locating {
	m := lone(nil)
	m.LinkUp(time.Second, id40("2"), Boot{1, 1}, "10.0.0.1", remote)
	return locating{m, withPeer(m, "2", func(r *Record) {
		r.Host, r.addresses = privateHost, privateHost
		if change != nil {
			change(r)
		}
	})}
}

// probes returns the hosts that the node probes during some time.
func (l locating) probes(during time.Duration) (hosts []string) {
	for end := l.now + during; ; l.Tick(l.now + 50*time.Millisecond) {
		for _, p := range l.Ready().Probe {
			hosts = append(hosts, p.Addr.Host)
		}
		if l.now >= end {
			return hosts
		}
	}
}

func (l locating) answer(host string) {
	l.Answered(l.now, Peer{l.peer.id, Address{host, 17000}}, Boot{1, 1})
}

// update gives the node the peer's next record.
func (l locating) update(addresses addressList) {
	r := l.peer.rec
	r.Version.Seq++
	r.Host, r.addresses = addresses.first(), addresses
	l.mergeRecord(&r, r.Append(nil))
}

func TestLinkFromAnnouncedAddressNeedsNoProbe(t *testing.T) {
	require.Empty(t, startLocating(privateHost, nil).probes(5*time.Second))
	require.Empty(t, startLocating("127.0.0.1", nil).probes(5*time.Second))
}

func TestOnlyAnAnswerChangesAddress(t *testing.T) {
	l := startLocating(publicHost, nil)
	require.Equal(t, []string{privateHost, publicHost, privateHost, publicHost}, l.probes(2*time.Second))
	l.answer("192.0.2.99")
	l.Answered(l.now, Peer{l.peer.id, Address{publicHost, 17000}}, Boot{1, 2}) // a copy of the peer
	require.Equal(t, privateHost, l.peer.rec.Host)

	l.answer(publicHost)
	r := l.Ready()
	require.Equal(t, []Peer{{l.peer.id, Address{publicHost, 17000}}}, r.Peers)
	require.Contains(t, r.Send, Send{l.peer.id, appendReport(publicHost)})
	require.Contains(t, string(l.conf()), publicHost+":7000@17000")
	require.NotContains(t, string(l.appendNode(nil, l.peer.id)), publicHost, "others get the record unchanged")

	l.LinkDown(l.now, l.peer.id)
	l.update(privateHost)
	require.Equal(t, publicHost, l.peer.rec.Host, "the peer has not moved")
	l.update("172.17.0.3")
	require.Equal(t, "172.17.0.3", l.peer.rec.Host)
}

func TestSourceAddressIsPreferred(t *testing.T) {
	const balancer = "192.0.2.100"
	l := startLocating(balancer, nil)
	l.answer(privateHost)
	l.answer(balancer)
	require.Equal(t, privateHost, l.peer.rec.Host)

	l.Ready()
	l.ProbedFrom(l.now, l.peer.id, publicHost)
	l.answer(publicHost)
	l.ProbedFrom(l.now, l.peer.id, "192.0.2.3")
	require.Equal(t, []string{publicHost}, l.probes(5*time.Second))
	require.Equal(t, publicHost, l.peer.rec.Host)
}

func TestConfiguredAddressStays(t *testing.T) {
	l := startLocating(publicHost, func(r *Record) { r.addresses = "" })
	require.Empty(t, l.probes(5*time.Second))
	l.ProbedFrom(l.now, l.peer.id, publicHost)
	require.Equal(t, []string{privateHost}, l.probes(0), "the peer learns this node's source address")
	l.answer(publicHost)
	l.answer(privateHost)
	require.Equal(t, privateHost, l.peer.rec.Host)
}

func TestLostMemberIsProbedAtOtherAddresses(t *testing.T) {
	l := startLocating(privateHost, func(r *Record) { r.addresses += "," + publicHost; r.Hostname = "peer.test" })
	require.Empty(t, l.probes(2*time.Second))
	l.LinkDown(l.now, l.peer.id)
	require.Equal(t, []string{publicHost, "peer.test"}, l.probes(time.Second))

	for _, digit := range strings.Split("3456789", "") {
		withPeer(l.Machine, digit, func(r *Record) { r.Hostname = "peer.test" })
	}
	require.Len(t, l.probes(time.Second), maxLostProbes)
}

func TestAnnouncesAddressThatMostPeersUse(t *testing.T) {
	for configured, want := range map[string]string{"": publicHost, privateHost: privateHost} {
		m := lone(func(c *Config) { c.AnnounceIP = configured })
		report := func(digit, host string) {
			require.NoError(t, m.Step(m.now, id40(digit), appendReport(host)))
			m.Ready()
		}
		for _, digit := range []string{"2", "3", "4"} {
			m.LinkUp(m.now, withPeer(m, digit, nil).id, Boot{1, 1}, privateHost, "10.0.0."+digit)
		}
		m.Ready()
		report("2", publicHost)
		report("3", "127.0.0.1")
		require.Equal(t, privateHost, m.self.rec.Host)
		require.Equal(t, configured == "", strings.Contains(string(m.self.rec.addresses), publicHost))
		report("3", publicHost)
		m.learnAddress(privateHost, true)
		require.Equal(t, want, m.self.rec.Host)
		require.ErrorIs(t, m.Step(m.now, id40("2"), appendReport("a,b")), ErrWire)
	}
}
