package member

import (
	"bufio"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/netx"
)

const (
	loginTimeout = 3 * time.Second
	// loginAgainAfter is long, because each refused login adds to the ACL LOG of the members.
	loginAgainAfter = time.Minute
)

// nodeDialer connects to the client port of another node.
type nodeDialer func(ctx context.Context, addr string, secure bool) (net.Conn, error)

// newNodeDialer dials with the certificates and the source address of the bus.
func newNodeDialer(o Options) nodeDialer {
	return func(ctx context.Context, addr string, secure bool) (net.Conn, error) {
		d := netx.Dialer{Control: o.Bus.DialControl}
		if ip := net.ParseIP(o.Config.String("bind-source-addr")); ip != nil {
			d.Source = &net.TCPAddr{IP: ip}
		}
		if secure && o.Bus.TLS.Client != nil {
			d.TLS = o.Bus.TLS.Client()
		}
		if secure && d.TLS == nil {
			return nil, errors.New("TLS is not configured")
		}
		return d.Dial(ctx, addr)
	}
}

// loginCheck keeps a forgotten node out if it has missed a password rotation. As a member, it would accept the revoked
// password, and get a role in which it cannot synchronize.
type loginCheck struct {
	dial    nodeDialer
	refused netx.Login
	at      time.Time // of the last refusal
}

// keepsOut reports whether the cluster refuses this node's masterauth.
func (c *loginCheck) keepsOut(ctx context.Context, b *Member, v *cluster.View) bool {
	login, secure := netx.NodeLogin(b.cfg), b.cfg.Bool(netx.TLSSwitch(b.cfg))
	if login.Password == "" {
		return false
	}
	if login == c.refused && time.Since(c.at) < loginAgainAfter {
		return true
	}
	before := c.refused
	if !c.ask(ctx, b.loginAddresses(ctx, v, secure), secure, login) {
		return false
	}
	if before != login {
		b.log.Warning("The cluster has forgotten this node and refuses its masterauth, so the node stays out. If it was removed on purpose, stop it. " +
			"Otherwise copy the requirepass, masterauth and 'user default' lines from the configuration file of a member, and restart it.")
	}
	return true
}

// loginAddresses returns the addresses that may get the password: the seeds, and with TLS the former members. Other
// servers may have the addresses of those by now, and only a certificate tells.
func (b *Member) loginAddresses(ctx context.Context, v *cluster.View, secure bool) (addresses []string) {
	addressOf := func(id string) string {
		host, port := v.ClientAddress(id, secure)
		return net.JoinHostPort(host, strconv.Itoa(port))
	}
	if secure {
		for _, id := range v.MemberIDs() {
			addresses = append(addresses, addressOf(id))
		}
	}
	seeds := b.seeds()
	for i, ips := range b.resolve(ctx, seeds) {
		for _, ip := range ips {
			addresses = append(addresses, net.JoinHostPort(ip.String(), strconv.Itoa(seeds[i].Port)))
		}
	}
	slices.Sort(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(addr string) bool {
		return addr == addressOf(v.MyID()) || strings.HasSuffix(addr, ":0")
	})
}

// ask reports whether the login is refused. Most answers decide, because another former member may have the old password
// too. Without a majority, the last verdict on the same login stands.
func (c *loginCheck) ask(ctx context.Context, addresses []string, secure bool, login netx.Login) bool {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	var lead atomic.Int64 // of the refusals
	var all sync.WaitGroup
	for _, addr := range addresses {
		all.Go(func() {
			switch reply := c.authenticate(ctx, addr, secure, login); {
			case strings.HasPrefix(reply, "-WRONGPASS"):
				lead.Add(1)
			case strings.HasPrefix(reply, "+OK"):
				lead.Add(-1)
			}
		})
	}
	all.Wait()
	if lead.Load() < 0 || lead.Load() == 0 && login != c.refused {
		c.refused = netx.Login{}
		return false
	}
	c.refused, c.at = login, time.Now()
	return true
}

// authenticate returns a node's reply to AUTH, or "" if there is none.
func (c *loginCheck) authenticate(ctx context.Context, addr string, secure bool, login netx.Login) string {
	conn, err := c.dial(ctx, addr, secure)
	if err != nil {
		return ""
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := conn.Write(netx.AppendCommand(nil, login.Auth()...)); err != nil {
		return ""
	}
	reply, _ := bufio.NewReader(conn).ReadSlice('\n') // the caller needs only its start
	return string(reply)
}
