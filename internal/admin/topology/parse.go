package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/netx/netaddr"
	"clusternode/slots"
)

// Line is one node as another one, or itself, describes it in CLUSTER NODES.
type Line struct {
	ID       string
	Host     string // "" when the node does not know its own address yet
	Hostname string // "" if it announces none
	Port     int
	Bus      int
	Flags    []string
	Primary  string // its id, "" for a primary
	Epoch    int64
	Linked   bool
	Slots    slots.Set
	// Slots on the move, only known of a node that speaks of itself, with the id of the other side.
	Migrating, Importing map[slots.Slot]string

	pingSent, pongReceived int64 // Unix milliseconds; pingSent is 0 unless a ping is unanswered
}

func (l *Line) Has(flag string) bool { return slices.Contains(l.Flags, flag) }

// Replica is what Redis calls a slave.
func (l *Line) Replica() bool { return l.Has("slave") }

// ParseNodes reads the reply of CLUSTER NODES.
func ParseNodes(text string) ([]Line, error) {
	var out []Line
	for row := range strings.Lines(text) {
		if row = strings.TrimSpace(row); row == "" {
			continue
		}
		l, err := ParseNode(row)
		if err != nil {
			return nil, fmt.Errorf("CLUSTER NODES: %q: %w", row, err)
		}
		out = append(out, l)
	}
	return out, nil
}

func ParseNode(row string) (l Line, err error) {
	f := strings.Fields(row)
	if len(f) < 8 {
		return l, fmt.Errorf("%d fields, at least 8 are there", len(f))
	}
	l = Line{ID: f[0], Flags: strings.Split(f[2], ","), Linked: f[7] == "connected"}
	if l.Host, l.Port, l.Bus, err = parseAddress(f[1]); err != nil {
		return l, err
	}
	if parts := strings.Split(f[1], ","); len(parts) > 1 {
		l.Hostname = parts[1]
	}
	if f[3] != "-" {
		l.Primary = f[3]
	}
	l.pingSent, _ = strconv.ParseInt(f[4], 10, 64) // 0 if it is invalid
	l.pongReceived, _ = strconv.ParseInt(f[5], 10, 64)
	if l.Epoch, err = strconv.ParseInt(f[6], 10, 64); err != nil {
		return l, err
	}
	for _, word := range f[8:] {
		if err := l.AddSlots(word); err != nil {
			return l, err
		}
	}
	return l, nil
}

// parseAddress reads "10.0.0.1:7000@17000,hostname": an IPv6 address has colons of its own.
func parseAddress(text string) (host string, port, bus int, err error) {
	text, _, _ = strings.Cut(text, ",")
	text, busText, _ := strings.Cut(text, "@")
	at := strings.LastIndexByte(text, ':')
	if at < 0 {
		return "", 0, 0, fmt.Errorf("%q has no port", text)
	}
	if port, err = strconv.Atoi(text[at+1:]); err != nil {
		return "", 0, 0, err
	}
	if busText != "" {
		if bus, err = strconv.Atoi(busText); err != nil {
			return "", 0, 0, err
		}
	}
	return text[:at], port, bus, nil
}

// AddSlots reads "7", "0-5460", "[5->-ID]" (the slot leaves) or "[5-<-ID]" (it comes).
func (l *Line) AddSlots(word string) error {
	if !strings.HasPrefix(word, "[") {
		r, err := slots.ParseRange(word)
		if err == nil {
			l.Slots.AddRange(r)
		}
		return err
	}
	word = strings.Trim(word, "[]")
	table := &l.Migrating
	number, id, ok := strings.Cut(word, "->-")
	if !ok {
		table = &l.Importing
		number, id, ok = strings.Cut(word, "-<-")
	}
	slot, valid := slots.ParseSlot([]byte(number))
	if !ok || !valid {
		return fmt.Errorf("%q is no slot on the move", word)
	}
	if *table == nil {
		*table = map[slots.Slot]string{}
	}
	(*table)[slot] = id
	return nil
}

// ParseTarget reads an address with a port; a port alone means this machine. ParseAddress reads the other forms.
func ParseTarget(text string) (string, error) {
	if _, err := strconv.Atoi(text); err == nil {
		text = "127.0.0.1:" + text
	}
	addr, err := netaddr.ParseNode(text)
	if err != nil {
		return "", Usagef("%v", err)
	}
	return addr.HostPort(), nil
}

// UsageError is about the command line.
type UsageError struct{ text string }

func (e *UsageError) Error() string { return e.text }

func Usagef(format string, args ...any) error { return &UsageError{fmt.Sprintf(format, args...)} }

func (l *Line) MigratingByTarget() map[string]*slots.Set {
	open := map[string]*slots.Set{}
	for slot, to := range l.Migrating {
		if open[to] == nil {
			open[to] = &slots.Set{}
		}
		open[to].Add(slot)
	}
	return open
}
