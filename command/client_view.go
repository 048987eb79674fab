package command

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ClientView is what CLIENT LIST, CLIENT INFO and log lines show of a
// connection, as it was at one moment. Making one allocates nothing.
type ClientView struct {
	LastCommand *Spec // the last command; nil: none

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
	events, last := "", "NULL"
	if v.Reads {
		events += "r"
	}
	if v.Writes {
		events += "w"
	}
	if v.LastCommand != nil {
		last = v.LastCommand.FullName()
	}
	return fmt.Sprintf("id=%d addr=%s laddr=%s fd=%d name=%s age=%d idle=%d flags=%s db=%d sub=%d psub=%d ssub=%d multi=%d "+
		"qbuf=%d qbuf-free=%d argv-mem=%d multi-mem=%d rbs=0 rbp=0 obl=0 oll=%d omem=%d tot-mem=%d events=%s cmd=%s user=%s redir=%d resp=%d lib-name=%s lib-ver=%s",
		v.ID, v.Addr, v.LAddr, v.FD, v.Name, info.Age, info.Idle, info.Flags, v.DB, v.Sub[0], v.Sub[1], v.Sub[2], v.Multi,
		v.QBuf, v.QBufFree, v.ArgvMem, v.MultiMem, v.OLL, v.OMem, v.TotalMem(), events, last, v.User, v.Redir, v.Proto, v.LibName, v.LibVer)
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
	if v.Sub != [3]int{} {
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
	var b strings.Builder
	if l.IDs != nil {
		byID := make(map[int64]*ClientView, len(views))
		for _, v := range views {
			byID[v.ID] = v
		}
		for _, id := range l.IDs {
			if v := byID[id]; v != nil {
				b.WriteString(v.Line(start) + "\n")
			}
		}
	} else {
		for _, v := range views {
			if info := v.InfoSince(start); (l.Type == ClientTypeAny || l.Type == info.Type) && l.conditions.hold(info) {
				b.WriteString(v.Line(start) + "\n")
			}
		}
	}
	return b.String()
}
