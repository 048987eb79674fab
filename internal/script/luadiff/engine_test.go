package luadiff

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"clusternode/internal/script"
	"clusternode/resp"
)

// An evaluator runs a script with the key "k" and the arguments "a" and "12",
// and returns its reply as one line of text.
type evaluator func(body string, proto int) string

// evalOurs is the evaluator under test.
func evalOurs(body string, proto int) string {
	w := resp.Writer{Proto: proto}
	defer cache.Flush()
	if program, err := cache.Load([]byte(body), false); err != nil {
		w.Error(err.Error())
	} else {
		program.Run(&host{}, [][]byte{[]byte("k")}, [][]byte{[]byte("a"), []byte("12")}, &w)
	}
	r := bufio.NewReader(bytes.NewReader(w.Buf))
	reply, err := resp.ReadValue(r, resp.ReplyLimits{MaxBulk: 1 << 26, MaxElems: 1 << 20, MaxDepth: 100})
	if err != nil || r.Buffered() > 0 {
		return fmt.Sprintf("not exactly one reply: %q", w.Buf)
	}
	return render(reply)
}

var (
	cache     script.Cache
	scriptSHA = regexp.MustCompile(`script: [0-9a-f]{40}`)
)

// render prints a reply in ASCII. It hides the SHA1, which would tie the
// recorded replies to the code around each case.
func render(reply resp.Value) string {
	text := reply.String()
	if reply.Type == '$' && !reply.Null {
		text = "$" + strings.ReplaceAll(reply.Str, `\`, `\\`)
	}
	var out strings.Builder
	for _, b := range []byte(scriptSHA.ReplaceAllString(text, "script: SHA")) {
		if b < ' ' || b > '~' {
			fmt.Fprintf(&out, `\x%02x`, b)
		} else {
			out.WriteByte(b)
		}
	}
	return out.String()
}

// host answers the commands in the test cases as an empty Redis server does.
type host struct{ polls int }

// hostReplies has the RESP3 reply to each command, then the RESP2 reply if it differs.
var hostReplies = map[string][]string{
	"ping":                    {"+PONG\n"},
	"get k":                   {"_\n", "$-1\n"},
	"lpop k 1":                {"_\n", "*-1\n"},
	"mget k k":                {"*2\n_\n_\n", "*2\n$-1\n$-1\n"},
	"hgetall k":               {"%0\n", "*0\n"},
	"hscan k 0":               {"*2\n$1\n0\n*0\n"},
	"incrby k x":              {"-ERR value is not an integer or out of range\n"},
	"xpending k g":            {"-NOGROUP No such key 'k' or consumer group 'g'\n"},
	"ttl k":                   {":-2\n"},
	"debug protocol true":     {"#t\n", ":1\n"},
	"debug protocol false":    {"#f\n", ":0\n"},
	"debug protocol double":   {",3.141\n", "$5\n3.141\n"},
	"debug protocol bignum":   {"(1234567999999999999999999999999999999\n", "$37\n1234567999999999999999999999999999999\n"},
	"debug protocol set":      {"~3\n:0\n:1\n:2\n", "*3\n:0\n:1\n:2\n"},
	"debug protocol map":      {"%3\n:0\n#f\n:1\n#t\n:2\n#f\n", "*6\n:0\n:0\n:1\n:1\n:2\n:0\n"},
	"debug protocol verbatim": {"=29\ntxt:This is a verbatim\vstring\n", "$25\nThis is a verbatim\vstring\n"},
}

// wireFormat expands the notation of hostReplies.
var wireFormat = strings.NewReplacer("\n", "\r\n", "\v", "\n")

func (*host) Call(args [][]byte, proto int) ([]byte, error) {
	command := string(bytes.Join(args, []byte(" ")))
	if text, ok := strings.CutPrefix(command, "echo "); ok {
		return fmt.Appendf(nil, "$%d\r\n%s\r\n", len(text), text), nil
	}
	replies, ok := hostReplies[command]
	if !ok {
		return nil, fmt.Errorf("ERR hostReplies lacks %q", command)
	}
	if proto == 2 {
		replies = replies[len(replies)-1:]
	}
	return []byte(wireFormat.Replace(replies[0])), nil
}

// Poll ends a script that a fault in the engine has made endless.
func (h *host) Poll() error {
	if h.polls++; h.polls > 20000 {
		return errors.New("ERR the script does not end")
	}
	return nil
}

func (*host) Log(int, string)                     {}
func (*host) SetRepl(int) error                   { return nil }
func (*host) CheckCommand([][]byte) (bool, error) { return true, nil }
