//go:build oracle

package scenarios

import (
	"bufio"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"clusternode/resp"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mockPrimary answers a sentinel with the INFO reply and the pub/sub data that a test chose.
type mockPrimary struct {
	port      string
	info      atomic.Pointer[string] // in wire format
	infos     atomic.Int64           // the number of INFO replies
	published chan string            // in wire format
}

func bulkReply(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func startMockPrimary(t *testing.T) *mockPrimary {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	m := &mockPrimary{port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port), published: make(chan string, 100)}
	m.setInfo(validInfo("1"))
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go m.serve(c)
		}
	}()
	return m
}

func validInfo(idDigit string) string {
	return bulkReply("run_id:" + strings.Repeat(idDigit, 40) + "\r\nrole:master\r\n")
}

func (m *mockPrimary) setInfo(reply string) { m.info.Store(&reply) }

func (m *mockPrimary) serve(c net.Conn) {
	defer c.Close()
	closed := make(chan struct{})
	defer close(closed)
	for r := bufio.NewReader(c); ; {
		v, err := resp.ReadValue(r, resp.DefaultReplyLimits)
		if err != nil || len(v.Elems) == 0 {
			return
		}
		// A failed write shows as a failed read.
		switch strings.ToUpper(v.Elems[0].Str) {
		case "PING":
			fmt.Fprint(c, "+PONG\r\n")
		case "INFO":
			fmt.Fprint(c, *m.info.Load())
			m.infos.Add(1)
		case "SUBSCRIBE":
			fmt.Fprint(c, "*3\r\n"+bulkReply("subscribe")+bulkReply(helloChannel)+":1\r\n")
			go func() {
				for {
					select {
					case data := <-m.published:
						fmt.Fprint(c, data)
					case <-closed:
						return
					}
				}
			}()
		default:
			fmt.Fprint(c, "+OK\r\n")
		}
	}
}

func TestSentinelMalformedHello(t *testing.T) {
	t.Parallel()
	m, peer := startMockPrimary(t), startMockPrimary(t)
	s := startSentinel(t, ours, monitorLines(m.port, 2)...)
	s.awaitInstances(0, 0)
	saved := s.savedLines()
	message := func(payload string) string {
		return "*3\r\n" + bulkReply("message") + bulkReply(helloChannel) + bulkReply(payload)
	}
	valid := []string{"127.0.0.1", peer.port, strings.Repeat("a", 40), "0", groupName, "127.0.0.1", m.port, "0"}
	with := func(field int, value string) string {
		fields := append([]string(nil), valid...)
		fields[field] = value
		return strings.Join(fields, ",")
	}
	for _, payload := range []string{
		"", ",,,,,,,", "\x00\xff\r\n", strings.Repeat(",", 100_000), strings.Join(valid[:7], ","), with(7, "0,0"),
		with(0, ""), with(0, "bad..name"), with(0, "bad..name\nsentinel myid x"), with(1, "x"), with(1, "-1"), with(1, "65536"),
		with(2, ""), with(3, "x"), with(3, "-1"), with(3, "99999999999999999999"), with(4, "nosuch"), with(6, "65536"), with(7, "-1"),
	} {
		m.published <- message(payload)
		s.do("PUBLISH", helloChannel, payload)
	}
	for _, data := range []string{"+OK\r\n", "*0\r\n", "*-1\r\n", "*3\r\n:1\r\n:2\r\n:3\r\n", "*1\r\n" + bulkReply("message")} {
		m.published <- data
	}
	s.until("message about a malformed hello", func() bool { return strings.Contains(strings.ToLower(s.Log()), "hello") })

	valid[2] = strings.Repeat("b", 40)
	s.until("valid hello", func() bool {
		select {
		case m.published <- message(strings.Join(valid, ",")):
		default:
		}
		return strings.Contains(s.Log(), "+sentinel sentinel "+valid[2])
	})
	s.do("SENTINEL", "FLUSHCONFIG")
	assert.ElementsMatch(t, append(saved, "sentinel known-sentinel mymaster 127.0.0.1 "+peer.port+" "+valid[2]), s.savedLines())
}

func TestSentinelMalformedInfo(t *testing.T) {
	t.Parallel()
	m := startMockPrimary(t)
	s := startSentinel(t, ours, monitorLines(m.port, 2)...)
	s.awaitInstances(0, 0)
	saved := s.savedLines()
	s.do("SENTINEL", "DEBUG", "info-period", "20", "ping-period", "20")
	primary := func(lines ...string) string {
		return bulkReply("role:master\r\n" + strings.Join(lines, "\r\n") + "\r\n")
	}
	for _, reply := range []string{
		bulkReply(""), bulkReply("\x00\xff:::\r\n\n\r"), bulkReply("role:\r\nrun_id:\r\n"), bulkReply("role:slave\r\nmaster_port:x\r\nslave_priority:\r\n"),
		primary("slave0:", "slave1:ip=", "slave2:ip=127.0.0.1", "slave3:ip=127.0.0.1,port=65536", "slave4:ip=127.0.0.1,port=x", "slave5:,,"),
		primary("slave0:ip=bad..name,port=" + m.port + ",state=online"), primary(strings.Repeat("x", 1<<20)),
		"-ERR no\r\n", ":1\r\n", "$-1\r\n", "*1\r\n*0\r\n", "not RESP\r\n", "$-5\r\n", "$99999999999999\r\n",
	} {
		m.setInfo(reply)
		from := m.infos.Load()
		s.until(fmt.Sprintf("INFO after %.40q", reply), func() bool { return m.infos.Load() >= from+2 })
	}
	m.setInfo(validInfo("2"))
	s.until("valid INFO", func() bool { return s.primary()["runid"] == strings.Repeat("2", 40) })
	s.logs("bad..name")
	s.logs("INFO")
	s.do("SENTINEL", "FLUSHCONFIG")
	assert.Equal(t, saved, s.savedLines())
}

// TestSentinelUnresolvedName uses a name that is not valid in DNS, so that no query is sent. Redis saves such a name as an
// empty host, and cannot load that file.
func TestSentinelUnresolvedName(t *testing.T) {
	t.Parallel()
	g := startGroup(t, specSentinel, 1)
	monitor := "sentinel monitor unresolved bad..name " + g.primary.port() + " 2"
	s := g.monitor([]string{ours}, "sentinel resolve-hostnames yes", monitor, "sentinel down-after-milliseconds unresolved 100")
	s.logs("Failed to resolve hostname 'bad..name'")
	s.logs("+sdown master unresolved")
	s.failover()
	assert.Contains(t, s.savedLines(), monitor)
}
