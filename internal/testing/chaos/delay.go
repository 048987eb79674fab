package chaos

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxPacket  = 1500    // bytes: the MTU of a new device
	maxDelayed = 1 << 14 // packets on their way; more are lost, as in any router
)

// detours counts the detours of this world; each has a device and a routing table of its own.
var detours atomic.Int32

// detour delays packets between hosts: the router sends them to a tun device, and gets them back from it later. tc's netem would do
// that, too, but the kernels of many virtual machines lack it.
type detour struct {
	device  io.Closer
	table   int32
	closed  chan struct{}
	running sync.WaitGroup
}

// newDetour delays each packet from one of the senders to one of the receivers.
func newDetour(senders, receivers []host, delay time.Duration) (*detour, error) {
	d := &detour{table: 1000 + detours.Add(1), closed: make(chan struct{})}
	name := fmt.Sprintf("detour%d", d.table)
	device, err := openTun(name)
	if err != nil {
		return nil, err
	}
	d.device = device
	d.carry(device, delay)
	if err := d.route(name, senders, receivers); err != nil {
		_ = d.close() // the first error says more
		return nil, err
	}
	return d, nil
}

// route sends to the device what comes from the senders' cables and goes to a receiver. What the device gives back takes the usual way.
func (d *detour) route(name string, senders, receivers []host) error {
	for _, device := range []string{"all", name} { // those packets do not come from where their senders are
		if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+device+"/rp_filter", []byte("0"), 0o644); err != nil {
			return err
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "link set %s up txqueuelen %d\n", name, maxDelayed)
	for _, h := range receivers {
		fmt.Fprintf(&b, "route add %s dev %s table %d\n", h.addr, name, d.table)
	}
	for _, h := range senders {
		fmt.Fprintf(&b, "rule add iif %s table %d\n", h.name, d.table)
	}
	return tool(b.String(), "ip", "-batch", "-")
}

// carry gives packets back to the device, late and in their order, until it is closed.
func (d *detour) carry(device io.ReadWriter, delay time.Duration) {
	type packet struct {
		bytes []byte
		due   time.Time
	}
	packets := make(chan packet, maxDelayed)
	d.running.Go(func() {
		defer close(packets)
		for {
			b := make([]byte, maxPacket)
			n, err := device.Read(b)
			if err != nil {
				return
			}
			packets <- packet{b[:n], time.Now().Add(delay)}
		}
	})
	d.running.Go(func() {
		for p := range packets {
			select {
			case <-time.After(time.Until(p.due)):
				_, _ = device.Write(p.bytes) // a network may lose packets
			case <-d.closed:
			}
		}
	})
}

// close ends the delay. The routes go with the device, and what is on its way is lost.
func (d *detour) close() error {
	close(d.closed)
	d.device.Close()
	d.running.Wait()
	return tool("", "ip", "rule", "flush", "table", fmt.Sprint(d.table))
}
