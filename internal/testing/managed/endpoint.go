package managed

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Front is what a service puts between its clients and a node. It does not pass a snapshot, so PSYNC must be denied.
type Front struct {
	TLS *tls.Config // nil for plain connections
	// Hidden has the titles of the INFO sections, and the names of the INFO fields, that are left out.
	Hidden []string
	// Announced replaces addresses in the reply to CLUSTER NODES. It may be nil.
	Announced *strings.Replacer
}

// Serve forwards the connections of a listener to a node until the end of the test.
func (f Front) Serve(t testing.TB, listener net.Listener, node string) {
	if f.TLS != nil {
		listener = tls.NewListener(listener, f.TLS)
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			go f.forward(near, node)
		}
	})
}

// forward edits the strings of replies by their content, so it need not know which command they answer.
func (f Front) forward(near net.Conn, node string) {
	defer near.Close()
	far, err := net.Dial("tcp", node)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(far, near) // Either side may close.
		far.Close()
	}()
	for in, out := bufio.NewReader(far), bufio.NewWriter(near); ; {
		line, err := in.ReadString('\n')
		if err != nil {
			return
		}
		if size, err := strconv.Atoi(strings.TrimSpace(line[1:])); err == nil && size >= 0 && line[0] == '$' {
			body := make([]byte, size+2)
			if _, err := io.ReadFull(in, body); err != nil {
				return
			}
			text := f.edit(string(body[:size]))
			line = fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
		}
		if _, err := out.WriteString(line); err != nil || in.Buffered() == 0 && out.Flush() != nil {
			return
		}
	}
}

func (f Front) edit(text string) string {
	if f.Announced != nil && strings.Contains(text, " myself,") {
		return f.Announced.Replace(text)
	}
	if !strings.HasPrefix(text, "# ") {
		return text
	}
	var shown strings.Builder
	section := ""
	for line := range strings.Lines(text) {
		if title, ok := strings.CutPrefix(line, "# "); ok {
			section = strings.TrimSpace(title)
		}
		field, _, _ := strings.Cut(line, ":")
		if !slices.Contains(f.Hidden, section) && !slices.Contains(f.Hidden, field) {
			shown.WriteString(line)
		}
	}
	return shown.String()
}
