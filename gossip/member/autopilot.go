package member

import (
	"cmp"
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/autopilot"
	"clusternode/internal/datasafety/damage/aside"
	"clusternode/internal/netx"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

var autopilotModes = map[string]cluster.AutopilotMode{
	"no": cluster.AutopilotOff, "yes": cluster.AutopilotOn, "join": cluster.AutopilotJoin, "observe": cluster.AutopilotObserve,
	"once": cluster.AutopilotOn,
}

// readAutopilot reads the directives of the autopilot. Only the mode can change later, but not from or to "no".
func (b *Member) readAutopilot(files vfs.FS) {
	c := b.cfg
	balance, _ := autopilot.ParseBalance(c.String("cluster-balance")) // the directive has no other values
	b.autopilot = cluster.AutopilotConfig{
		Mode: autopilotModes[c.String("cluster-autopilot")], Shards: int(c.Int("cluster-shards")), Replicas: int(c.Int("cluster-replicas")),
		Balance: balance, AcceptDataLoss: c.Bool("cluster-accept-data-loss"),
	}
	if b.piloted() {
		b.hostname, _ = os.Hostname() // without one, the node has no default name
		b.rejoins = len(aside.In(cmp.Or(files, vfs.OS), c).List()) > 0
	}
}

// AutopilotHost is what the autopilot needs from its server, besides Host.
type AutopilotHost interface {
	// Active reports whether the server has loaded its data, is not loading other data, and is not shutting down.
	Active() bool
	// MeasureSlot returns the bytes of a slot's keys, or the nanoseconds that commands have spent on it so far. It locks the slot.
	MeasureSlot(slot slots.Slot, by autopilot.Balance) int64
	// SetDataAside moves the data files into a directory, and leaves an empty primary. It is called inside Host.Gate.
	// Active must report true there. If it fails, the node still has its keys.
	SetDataAside(dir string) error
}

// ServeAutopilot starts the goroutines that report the costs of slots, judge the seeds and bring back a forgotten node, if the autopilot is on.
func (b *Member) ServeAutopilot(h AutopilotHost, files vfs.FS) {
	if b.piloted() {
		b.tasks.Go(func() { b.reportCosts(h) })
		b.tasks.Go(func() { b.reportSizes(h) })
		b.tasks.Go(func() { b.rejoinWhenForgotten(h, files) })
		b.tasks.Go(func() { b.watchDamaged(files) })
		b.tasks.Go(b.watchSeeds)
		b.serveOnce()
	}
}

// sleep reports false if the server begins to stop first.
func (b *Member) sleep(d time.Duration) bool { return netx.Sleep(b.stopping, d) }

// untilStopping returns a context that ends when the server begins to stop.
func (b *Member) untilStopping() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	b.tasks.Go(func() {
		<-b.stopping
		cancel()
	})
	return ctx
}

func (b *Member) piloted() bool { return b.autopilot.Mode != cluster.AutopilotOff }

func (b *Member) autopilotConfig() cluster.AutopilotConfig {
	a, c := b.autopilot, b.cfg
	a.Mode, a.Machine = autopilotModes[c.String("cluster-autopilot")], machineName()
	if b.rejoins && a.Mode == cluster.AutopilotOn {
		a.Mode = cluster.AutopilotJoin
	}
	secret := c.String("cluster-secret") != "" && !c.Bool("cluster-secret-optional")
	a.OpenBus = b.piloted() && b.host.PasswordRequired() && !secret && !c.Bool("tls-cluster")
	return a
}

// machineName is no directive, so that the Helm chart can give it to an image of any release.
func machineName() string { return os.Getenv("CLUSTERNODE_MACHINE") }

// nodeName is cluster-announce-human-nodename, or the autopilot's default for it.
func (b *Member) nodeName() string {
	if name := b.cfg.String("cluster-announce-human-nodename"); name != "" || b.hostname == "" {
		return name
	}
	return defaultName(b.hostname, int(cmp.Or(b.cfg.Int("port"), b.cfg.Int("tls-port"))))
}

// defaultName joins with a hyphen, because a colon is not valid in a node's name.
func defaultName(hostname string, port int) string {
	const maxHost = 240 // names are shorter than 256 bytes
	return strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '.' || c == '-' {
			return c
		}
		return '_'
	}, hostname[:min(len(hostname), maxHost)]) + "-" + strconv.Itoa(port)
}
