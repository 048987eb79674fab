package client

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// ClientView is what CLIENT LIST, CLIENT INFO and log lines show of a
// connection, as it was at one moment. Making one allocates nothing.
type ClientView struct {
	LastCommand *core.Spec // the last command; nil: none

	ID             int64
	Addr, LAddr    string
	Name, User     string
	LibName        string
	LibVer         string
	FD, DB, Proto  int
	Redir          int64  // who gets the tracking messages; 0: itself, -1: it does not track
	Subscribed     bool   // listens to channels
	Multi, Watch   int    // queued commands (-1: not in MULTI), watched keys
	SubMem         int    // bytes of what it listens to and watches, and of its names
	Sub            [3]int // channels, patterns and shard channels it listens to
	QBuf, QBufFree int    // bytes
	ArgvMem        int    // bytes of the arguments of the command that runs or waits
	MultiMem, OMem int    // bytes
	OLL            int    // pieces of the unsent replies
	NoEvict        bool
	Redirects      bool // CLIENT CAPA redirect
	Reads, Writes  bool // what it waits for from its socket
	Created        time.Time
	Active         int64 // last input, ns since the server's start
	NetIn, NetOut  int64
	Commands       int64
	Letters        [maxLetters]byte // flags; NUL: no more
}

// ConnBytes is what a connection costs without its buffers, about.
const ConnBytes = 1 << 10

const maxLetters = 16

// TotalMem is what the connection costs, in bytes.
func (v *ClientView) TotalMem() int {
	return ConnBytes + v.QBuf + v.QBufFree + v.ArgvMem + v.MultiMem + v.OMem + v.SubMem
}

// Line is the connection's line of CLIENT LIST, without line end. start is the server's start time.
func (v *ClientView) Line(start time.Time) string {
	info := v.InfoSince(start)
	return string(v.appendLine(make([]byte, 0, 512), &info))
}

func (v *ClientView) appendLine(b []byte, info *ClientInfo) []byte {
	number := func(name string, n int64) { b = strconv.AppendInt(append(b, name...), n, 10) }
	text := func(name, value string) { b = append(append(b, name...), value...) }
	number("id=", v.ID)
	text(" addr=", v.Addr)
	text(" laddr=", v.LAddr)
	number(" fd=", int64(v.FD))
	text(" name=", v.Name)
	number(" age=", info.Age)
	number(" idle=", info.Idle)
	text(" flags=", info.Flags)
	number(" db=", int64(v.DB))
	number(" sub=", int64(v.Sub[0]))
	number(" psub=", int64(v.Sub[1]))
	number(" ssub=", int64(v.Sub[2]))
	number(" multi=", int64(v.Multi))
	number(" qbuf=", int64(v.QBuf))
	number(" qbuf-free=", int64(v.QBufFree))
	number(" argv-mem=", int64(v.ArgvMem))
	number(" multi-mem=", int64(v.MultiMem))
	number(" rbs=0 rbp=0 obl=0 oll=", int64(v.OLL))
	number(" omem=", int64(v.OMem))
	number(" tot-mem=", int64(v.TotalMem()))
	b = append(b, " events="...)
	if v.Reads {
		b = append(b, 'r')
	}
	if v.Writes {
		b = append(b, 'w')
	}
	last := "NULL"
	if v.LastCommand != nil {
		last = v.LastCommand.FullName()
	}
	text(" cmd=", last)
	text(" user=", v.User)
	number(" redir=", v.Redir)
	number(" resp=", int64(v.Proto))
	text(" lib-name=", v.LibName)
	text(" lib-ver=", v.LibVer)
	return b
}

// AsBlocked returns a copy of the view that has the flag b.
func (v *ClientView) AsBlocked() ClientView {
	blocked := *v
	flags := strings.TrimRight(string(v.Letters[:]), "N\x00")
	rest := strings.TrimLeft(flags, "OSMPx")
	copy(blocked.Letters[:], flags[:len(flags)-len(rest)]+"b"+rest)
	return blocked
}

// Info is what filters ask of the connection, except for its idle time.
func (v *ClientView) Info() ClientInfo {
	kind := ClientTypeNormal
	switch v.Letters[0] {
	case 'M':
		kind = ClientTypePrimary
	case 'S':
		kind = ClientTypeReplica
	}
	if v.Sub != [3]int{} || v.Letters[0] == 'P' { // a proxy client may subscribe on another node
		kind = ClientTypePubSub
	}
	flags := v.Letters[:]
	if end := slices.Index(flags, 0); end >= 0 {
		flags = flags[:end]
	}
	return ClientInfo{
		ID: v.ID, Type: kind, Addr: v.Addr, LAddr: v.LAddr, User: v.User, Name: v.Name, LibName: v.LibName, LibVer: v.LibVer,
		Flags: string(flags), DB: v.DB, Age: int64(time.Since(v.Created) / time.Second), Redirects: v.Redirects,
	}
}

// InfoSince is Info with the idle time. start is the server's start time.
func (v *ClientView) InfoSince(start time.Time) ClientInfo {
	info := v.Info()
	info.Idle = (int64(time.Since(start)) - v.Active) / int64(time.Second)
	return info
}

// Format returns the reply of CLIENT LIST: the lines of the views that l selects. See Line for start.
func (l *ClientList) Format(views []*ClientView, start time.Time) string {
	return string(l.Append(nil, views, start))
}

// Append appends what Format returns.
func (l *ClientList) Append(b []byte, views []*ClientView, start time.Time) []byte {
	l.each(views, start, func(v *ClientView, info ClientInfo) { b = append(v.appendLine(b, &info), '\n') })
	return b
}

// Reply writes the text of Append as a reply, within the limit of w.
func (l *ClientList) Reply(w *resp.Writer, views []*ClientView, start time.Time) {
	at, line := len(w.Buf), []byte(nil)
	l.each(views, start, func(v *ClientView, info ClientInfo) {
		line = append(v.appendLine(line[:0], &info), '\n')
		w.Raw(line)
	})
	w.WrapText(at, true)
}

func (l *ClientList) each(views []*ClientView, start time.Time, f func(*ClientView, ClientInfo)) {
	if l.IDs != nil {
		byID := make(map[int64]*ClientView, len(views))
		for _, v := range views {
			byID[v.ID] = v
		}
		for _, id := range l.IDs {
			if v := byID[id]; v != nil {
				f(v, v.InfoSince(start))
			}
		}
	} else {
		for _, v := range views {
			if info := v.InfoSince(start); (l.Type == ClientTypeAny || l.Type == info.Type) && l.conditions.hold(info) {
				f(v, info)
			}
		}
	}
}
