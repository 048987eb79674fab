package replication

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/errtext"
)

// played is a connection to a primary that says what it says, whatever it hears.
type played struct {
	net.Conn
	in   io.Reader
	sent bytes.Buffer
}

func (p *played) Read(b []byte) (int, error)       { return p.in.Read(b) }
func (p *played) Write(b []byte) (int, error)      { return p.sent.Write(b) }
func (p *played) SetReadDeadline(time.Time) error  { return nil }
func (p *played) SetWriteDeadline(time.Time) error { return nil }

func minute() time.Duration { return time.Minute }

// play returns a wire to a primary that says a text, in pieces as r cuts them.
func play(text string, cut func(io.Reader) io.Reader) (*Wire, *played) {
	p := &played{in: strings.NewReader(text)}
	if cut != nil {
		p.in = cut(p.in)
	}
	return NewWire(p, minute, nil), p
}

// logged returns the lines as text, warnings marked by '!'.
func logged(lines []Line) string {
	var b strings.Builder
	for _, l := range lines {
		if l.Warning {
			b.WriteByte('!')
		}
		b.WriteString(l.Text + "\n")
	}
	return b.String()
}

const (
	capaSent = "*5\r\n$8\r\nREPLCONF\r\n$4\r\ncapa\r\n$3\r\neof\r\n$4\r\ncapa\r\n$6\r\npsync2\r\n" +
		"*5\r\n$8\r\nREPLCONF\r\n$4\r\ncapa\r\n$9\r\nredis-rdb\r\n$7\r\nversion\r\n$5\r\n9.2.0\r\n"
	portSent = "*3\r\n$8\r\nREPLCONF\r\n$14\r\nlistening-port\r\n$4\r\n6379\r\n"
	pinged   = "Master replied to PING, replication can continue...\n"
	noCache  = "Partial resynchronization not possible (no cached master)\n"
	introed  = "+PONG\r\n+OK\r\n+OK\r\n-ERR Unrecognized REPLCONF option: version\r\n"
)

func TestHandshake(t *testing.T) {
	ask, unconfirmed := Request{idA, 11}, "-"+errtext.Unconfirmed+"\r\n"
	for _, c := range []struct {
		name   string
		o      HandshakeOptions
		says   string
		answer Answer
		err    string
		log    string
		sent   string // contains
	}{
		{"full", HandshakeOptions{Ask: AskAll}, introed + "\n\n+FULLRESYNC " + idA + " 77\r\n",
			Answer{Kind: AnswerFull, ID: idA, Offset: 77}, "", pinged + noCache + "Full resync from master: " + idA + ":77\n",
			"*1\r\n$4\r\nPING\r\n" + portSent + capaSent + "*3\r\n$5\r\nPSYNC\r\n$1\r\n?\r\n$2\r\n-1\r\n"},
		{"partial", HandshakeOptions{Ask: ask}, introed + "+CONTINUE\r\n",
			Answer{Kind: AnswerContinue, Offset: 10}, "", pinged + "Trying a partial resynchronization (request " + idA + ":11).\n" +
				"Successful partial resynchronization with master.\nMASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.\n",
			"PSYNC\r\n$40\r\n" + idA + "\r\n$2\r\n11\r\n"},
		{"same id", HandshakeOptions{Ask: ask}, introed + "+CONTINUE " + idA + "\r\n",
			Answer{Kind: AnswerContinue, Offset: 10}, "", "", ""},
		{"new id", HandshakeOptions{Ask: ask}, introed + "+CONTINUE " + idB + "\r\n",
			Answer{Kind: AnswerContinue, Offset: 10, ID: idB}, "", pinged + "Trying a partial resynchronization (request " + idA + ":11).\n" +
				"Successful partial resynchronization with master.\nMaster replication ID changed to " + idB + "\n" +
				"MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.\n", ""},
		{"odd id", HandshakeOptions{Ask: ask}, introed + "+CONTINUE xyz\r\n", Answer{Kind: AnswerContinue, Offset: 10}, "", "", ""},
		{"continue what?", HandshakeOptions{Ask: AskAll}, introed + "+CONTINUE\r\n", Answer{}, "Unexpected reply to PSYNC from master: +CONTINUE", "", ""},
		{"passwords", HandshakeOptions{Ask: AskAll, User: "u", Password: "p", IP: "1.2.3.4"},
			"-NOAUTH x\r\n+OK\r\n-ERR a\r\n-ERR b\r\n-ERR c\r\n+OK\r\n+FULLRESYNC " + idA + " 0\r\n",
			Answer{Kind: AnswerFull, ID: idA}, "", pinged +
				"(Non critical) Master does not understand REPLCONF listening-port: -ERR a\n" +
				"(Non critical) Master does not understand REPLCONF ip-address: -ERR b\n" +
				"(Non critical) Master does not understand REPLCONF capa: -ERR c\n" +
				noCache + "Full resync from master: " + idA + ":0\n",
			"*3\r\n$4\r\nAUTH\r\n$1\r\nu\r\n$1\r\np\r\n" + portSent + "*3\r\n$8\r\nREPLCONF\r\n$10\r\nip-address\r\n$7\r\n1.2.3.4\r\n" + capaSent},
		{"password alone", HandshakeOptions{Ask: AskAll, Password: "p"}, "-NOPERM x\r\n-WRONGPASS no\r\n", Answer{},
			"Unable to AUTH to MASTER: -WRONGPASS no", pinged + "!Unable to AUTH to MASTER: -WRONGPASS no\n", "*2\r\n$4\r\nAUTH\r\n$1\r\np\r\n" + portSent},
		{"no server", HandshakeOptions{}, "-ERR operation not permitted\r\n", Answer{}, "no response in the handshake: EOF",
			pinged + "!Failed to read response from the server: EOF\n!Master did not respond to command during SYNC handshake\n", ""},
		{"not redis", HandshakeOptions{}, "HTTP/1.1 400\r\n", Answer{}, "Error reply to PING from master: 'HTTP/1.1 400'",
			"!Error reply to PING from master: 'HTTP/1.1 400'\n", ""},
		{"long line", HandshakeOptions{}, strings.Repeat("x", 5000), Answer{}, "no response in the handshake: line is longer than 1024 bytes", "", ""},
		{"loading", HandshakeOptions{Ask: AskAll}, introed + "-LOADING wait\r\n", Answer{Kind: AnswerLater, Text: "-LOADING wait"}, "",
			pinged + noCache + "Master is currently unable to PSYNC but should be in the future: -LOADING wait\n", ""},
		{"busy", HandshakeOptions{Ask: AskAll}, introed + "-BUSY x\r\n",
			Answer{Kind: AnswerLater, Text: "-BUSY x"}, "", "", ""},
		{"no link", HandshakeOptions{Ask: AskAll}, introed + "-NOMASTERLINK x\r\n", Answer{Kind: AnswerLater, Text: "-NOMASTERLINK x"}, "", "", ""},
		{"not confirmed yet", HandshakeOptions{Ask: ask}, introed + strings.Repeat(unconfirmed, 2) + "+CONTINUE\r\n",
			Answer{Kind: AnswerContinue, Offset: 10}, "", "", "11\r\n*3\r\n$5\r\nPSYNC"},
		{"never confirmed", HandshakeOptions{Ask: ask}, introed + strings.Repeat(unconfirmed, 100),
			Answer{Kind: AnswerLater, Text: "-" + errtext.Unconfirmed}, "", "", ""},
		{"old", HandshakeOptions{Ask: AskAll}, introed + "-ERR unknown command\r\n", Answer{Kind: AnswerSync, Offset: -1}, "", pinged + noCache +
			"Master does not support PSYNC or is in error state (reply: -ERR unknown command)\nRetrying with SYNC...\n", "SYNC\r\n"},
		{"garbage", HandshakeOptions{Ask: AskAll}, introed + "hello\r\n", Answer{Kind: AnswerSync, Offset: -1}, "", pinged + noCache +
			"!Unexpected reply to PSYNC from master: hello\nRetrying with SYNC...\n", ""},
		{"wrong full", HandshakeOptions{Ask: AskAll}, introed + "+FULLRESYNC x 1\r\n", Answer{}, "Master replied with wrong +FULLRESYNC syntax.", "", ""},
		{"wrong offset", HandshakeOptions{Ask: AskAll}, introed + "+FULLRESYNC " + idA + " -7\r\n", Answer{}, "Master replied with wrong +FULLRESYNC syntax.", "", ""},
		{"silent", HandshakeOptions{Ask: AskAll}, introed + "\n\n", Answer{}, "no reply to PSYNC: EOF", pinged + noCache +
			"!Master did not reply to PSYNC, will try later\n", ""},
		{"failover", HandshakeOptions{Ask: ask, Failover: true}, introed + "+CONTINUE " + idB + "\r\n", Answer{Kind: AnswerContinue, ID: idB, Offset: 10}, "", "",
			"*4\r\n$5\r\nPSYNC\r\n$40\r\n" + idA + "\r\n$2\r\n11\r\n$8\r\nFAILOVER\r\n"},
		{"failover without a password", HandshakeOptions{Ask: ask, Failover: true}, "-NOAUTH x\r\n-NOAUTH x\r\n",
			Answer{}, "The failover target needs masterauth (reply: -NOAUTH x)", "", ""},
		{"failover refused", HandshakeOptions{Ask: ask, Failover: true}, introed + "-ERR no\r\n", Answer{}, "The failover target refused PSYNC (reply: -ERR no)", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, cut := range []func(io.Reader) io.Reader{nil, iotest.OneByteReader, iotest.DataErrReader} {
				c.o.Port = 6379
				w, p := play(c.says, cut)
				var log []Line
				a, err := w.Handshake(c.o, func(l Line) { log = append(log, l) })
				if c.err != "" {
					require.EqualError(t, err, c.err)
				} else {
					require.NoError(t, err)
				}
				require.Equal(t, c.answer, a)
				if c.log != "" {
					require.Equal(t, c.log, logged(log))
				}
				require.Contains(t, p.sent.String(), c.sent)
			}
		})
	}
}

func TestPayload(t *testing.T) {
	mark := NewEOFMark([20]byte{1, 0xab})
	require.Equal(t, "01ab"+NoID[4:], string(mark.Tail()))
	head := string(mark.Head())
	require.Equal(t, "$EOF:01ab"+NoID[4:]+"\r\n", head)
	long := strings.Repeat("xyz"+string(mark[:39])+"x", 5000)
	for _, c := range []struct {
		says, data, rest, err string
		size                  int64
		line                  string
	}{
		{says: "\n\n$5\r\nhello*1\r\n", data: "hello", rest: "*1\r\n", size: 5, line: "MASTER <-> REPLICA sync: receiving 5 bytes from master to parser"},
		{says: "\x00\n$0\n*1", rest: "*1"},
		{says: "$5\r\nhel", data: "hel", err: "unexpected EOF", size: 5},
		{says: head + "hello" + string(mark) + "*1", data: "hello", rest: "*1", size: -1,
			line: "MASTER <-> REPLICA sync: receiving streamed RDB from master with EOF to parser"},
		{says: head + long + string(mark) + "x", data: long, rest: "x", size: -1},
		{says: head + string(mark[:39]) + "x" + string(mark), data: string(mark[:39]) + "x", size: -1},
		{says: head + string(mark[:39]), err: "unexpected EOF", size: -1},
	} {
		for _, cut := range []func(io.Reader) io.Reader{nil, iotest.OneByteReader, iotest.HalfReader, iotest.DataErrReader} {
			w, _ := play(c.says, cut)
			p, err := w.Payload()
			require.NoError(t, err)
			require.Equal(t, c.size, p.Size)
			if c.line != "" {
				require.Equal(t, Line{Text: c.line}, p.Line("to parser"))
			}
			data, err := io.ReadAll(p)
			if c.err != "" {
				require.EqualError(t, err, c.err)
				continue
			}
			require.NoError(t, err)
			require.Equal(t, c.data, string(data))
			require.EqualValues(t, len(data), p.Offset())
			rest, err := io.ReadAll(w)
			require.NoError(t, err)
			require.Equal(t, c.rest, string(rest))
		}
	}
}

func TestPayloadHeadErrors(t *testing.T) {
	for says, want := range map[string]string{
		"-ERR no way\r\n":         "MASTER aborted replication with an error: ERR no way",
		"+OK\r\n":                 "Bad protocol from MASTER, the first byte is not '$' (we received '+OK'), are you sure the host and port are right?",
		"\x01'\xff\r\n":           `Bad protocol from MASTER, the first byte is not '$' (we received '\x01'\xff'), are you sure the host and port are right?`,
		"$-1\r\n":                 "Bad protocol from MASTER, wrong length of the payload: '-1'",
		"$\r\n":                   "Bad protocol from MASTER, wrong length of the payload: ''",
		"$9223372036854775807\n":  "Bad protocol from MASTER, wrong length of the payload: '9223372036854775807'",
		"$EOF:abc\r\n":            "Bad protocol from MASTER, the end mark has 3 bytes instead of 40",
		"$EOF:" + NoID + "0\n":    "Bad protocol from MASTER, the end mark has 41 bytes instead of 40",
		"":                        "I/O error reading bulk count from MASTER: EOF",
		"\n\n":                    "I/O error reading bulk count from MASTER: EOF",
		strings.Repeat("$", 2000): "I/O error reading bulk count from MASTER: line is longer than 1024 bytes",
	} {
		w, _ := play(says, nil)
		_, err := w.Payload()
		require.EqualError(t, err, want)
	}
}

func TestWireTimesOut(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	w := NewWire(ours, func() time.Duration { return time.Millisecond }, nil)
	_, err := w.Read(make([]byte, 10))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	_, err = w.Write([]byte("x"))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	_, err = w.Payload()
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}

func TestWireCountsWhatCame(t *testing.T) {
	p := &played{in: strings.NewReader(strings.Repeat("x", 200_000))}
	came := 0
	w := NewWire(p, minute, func(n int) { came += n })
	_, err := io.CopyBuffer(io.Discard, struct{ io.Reader }{w}, make([]byte, 80_000))
	require.NoError(t, err)
	require.Equal(t, 200_000, came)
}

func TestAppendAck(t *testing.T) {
	require.Equal(t, "*3\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n$2\r\n12\r\n", string(AppendAck(nil, 12, -1)))
	require.Equal(t, "*5\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n$2\r\n12\r\n$4\r\nFACK\r\n$1\r\n0\r\n", string(AppendAck(nil, 12, 0)))
}

func FuzzHandshake(f *testing.F) {
	f.Add([]byte(introed+"+FULLRESYNC "+idA+" 77\r\n$5\r\nhello*1"), uint64(1))
	f.Add([]byte(introed+"-ERR\r\n$EOF:"+NoID+"\r\nhello"+NoID+"*1"), uint64(2))
	f.Add([]byte(introed+"+CONTINUE "+idB+"\r\n*1\r\n"), uint64(3))
	f.Fuzz(func(t *testing.T, says []byte, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 3))
		ask := AskAll
		if seed%2 == 0 {
			ask = Request{idA, int64(seed)}
		}
		w, _ := play(string(says), func(in io.Reader) io.Reader { return &choppy{in, r} })
		a, err := w.Handshake(HandshakeOptions{Ask: ask, Failover: seed%3 == 0}, func(Line) {})
		if err != nil || a.Kind == AnswerLater || a.Kind == AnswerContinue {
			return
		}
		p, err := w.Payload()
		if err != nil {
			return
		}
		data, err := io.ReadAll(p)
		if err != nil {
			return
		}
		rest, _ := io.ReadAll(w)
		// What came is head, payload, mark and rest, and nothing is lost.
		all := string(data) + string(p.mark) + string(rest)
		require.True(t, strings.HasSuffix(string(says), all))
		if p.mark != nil {
			require.Equal(t, len(data), strings.Index(all, string(p.mark)))
		}
	})
}

// choppy gives out pieces of any length.
type choppy struct {
	in io.Reader
	r  *rand.Rand
}

func (c *choppy) Read(b []byte) (int, error) { return c.in.Read(b[:1+c.r.IntN(min(len(b), 50))]) }

func BenchmarkPayloadMarked(b *testing.B) {
	data := make([]byte, 8<<20)
	fill(rand.New(rand.NewPCG(1, 1)), data)
	mark := NewEOFMark([20]byte{7})
	says := string(mark.Head()) + string(data) + string(mark)
	buf := make([]byte, 64<<10)
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		w, _ := play(says, nil)
		p, err := w.Payload()
		if err != nil {
			b.Fatal(err)
		}
		for err == nil {
			_, err = p.Read(buf)
		}
	}
}
