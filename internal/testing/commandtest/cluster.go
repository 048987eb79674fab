package commandtest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
)

// FakeCluster drives a machine without links or disk.
type FakeCluster struct {
	M           *cluster.Machine
	Now         time.Duration
	CurrentView *cluster.View
	Ready       cluster.Ready // of the last Do
	DiskFull    error
	LinkInfos   []cluster.LinkInfo
}

func (f *FakeCluster) View() *cluster.View { return f.CurrentView }

func (f *FakeCluster) Links() []cluster.LinkInfo { return f.LinkInfos }

func (f *FakeCluster) Hold() func() { return func() {} }

func (f *FakeCluster) LinkStats() cluster.LinkStats { return cluster.LinkStats{} }

func (f *FakeCluster) Do(call func(m *cluster.Machine, now time.Duration) error) error {
	err := call(f.M, f.Now)
	f.Ready = f.M.Ready()
	if f.Ready.View != nil {
		f.CurrentView = f.Ready.View
	}
	if err == nil && f.Ready.Save != nil && f.DiskFull != nil {
		return &cluster.SaveError{Err: f.DiskFull}
	}
	return err
}

// Add makes a node a member, as its own nodes.conf would describe it behind the
// bus port: ",hostname flags primary".
func (f *FakeCluster) Add(t *testing.T, digit, flags, slots string) string {
	id := strings.Repeat(digit, cluster.IDLen)
	saved, err := cluster.ParseConf([]byte(id + " 10.0.0." + digit + ":7000@17000" + flags + " 0 0 0 connected " + slots))
	require.NoError(t, err)
	peer := cluster.New(cluster.Config{NodeTimeout: time.Second, Port: 7000, BusPort: 17000, AnnounceHostname: saved.Nodes[0].Record.Hostname}, saved, time.Second, 2)
	news := peer.Ready().Broadcast
	require.NoError(t, f.Do(func(m *cluster.Machine, now time.Duration) error { return m.Merge(now, news[0].Body) }))
	return id
}
