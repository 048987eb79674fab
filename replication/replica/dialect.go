package replica

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/resp"
)

// JSON commands run by the rules of the server that sends them; see package dialect. The RDB of a full
// resynchronization names that server. After a partial resynchronization outside a cluster, the primary may be any
// server, so the first JSON command waits until HELLO on a second connection has identified it.

const (
	helloTimeout  = 5 * time.Second
	maxHelloReply = 64 << 10
)

var helloLimits = resp.ReplyLimits{MaxBulk: maxHelloReply, MaxElems: 1024, MaxDepth: 8}

// origin is what an Input knows about the server that wrote its commands.
type origin struct {
	dialect dialect.Dialect
	guessed bool // the dialect is that of the last connection
	needed  bool // a command waits for identify
	marked  bool // a command was marked
	foreign bool // they are from a file that no release of this server has written
}

// SetDialect says who wrote the commands of a file.
func (in *Input) SetDialect(d dialect.Dialect) { in.origin.dialect = d }

// SetForeign says that another server wrote them. Redis 7.2 has the same dialect as this one.
func (in *Input) SetForeign() { in.origin.foreign = true }

// Marked reports whether Mark has marked a command as another server's.
func (in *Input) Marked() bool { return in.origin.marked }

// Mark must be called with the name of each command, as a part of Buf, before it runs. If it returns false, Apply must
// return before that command, and will be called again.
func (in *Input) Mark(name []byte) bool {
	switch o := &in.origin; {
	case core.EqualFold(name, "sort"):
		if o.foreign || o.dialect != dialect.Original || in.wire != nil && in.wire.RefusedVersion() {
			copy(name, core.ForeignSort)
			o.marked = true
		}
	case !dialect.Applies(name):
	case o.guessed:
		o.needed = true
		return false
	case o.dialect != dialect.Original:
		o.dialect.Mark(name)
		o.marked = true
	}
	return true
}

// identify finds the primary's dialect. If the primary has failed, its last writes must still be applied.
func (in *Input) identify() {
	f, d := in.f, in.origin.dialect
	server, version, err := f.hello()
	switch isRedis := in.wire.RefusedVersion(); {
	case err != nil:
		f.link.log.Warning("Can't identify the master with HELLO, so JSON writes may give other results here if it is Valkey or Redis 7: %s", errtext.Cause(err))
		if isRedis {
			d = dialect.Redis
		} else if d == dialect.Redis {
			d = dialect.Original
		}
	case server == "valkey":
		d = dialect.Valkey
	case isRedis:
		d = dialect.OfRedis(version)
	default:
		d = dialect.Original
	}
	f.origin = origin{dialect: d}
	in.origin = f.origin
}

// hello returns two fields of the primary's reply to HELLO, which needs no ACL permission.
func (f *follower) hello() (server, version string, err error) {
	ctx, cancel := context.WithTimeout(f.ctx, helloTimeout)
	defer cancel()
	nc, err := f.link.node.Dial(ctx, net.JoinHostPort(f.host, strconv.Itoa(f.port)))
	if err != nil {
		return "", "", err
	}
	context.AfterFunc(ctx, func() { nc.Close() })
	args := []string{"HELLO", "2"}
	if password := f.link.cfg.String("masterauth"); password != "" {
		args = append(args, "AUTH", cmp.Or(f.link.cfg.String("masteruser"), "default"), password)
	}
	var request resp.Writer
	request.Strings(args)
	if _, err := nc.Write(request.Buf); err != nil {
		return "", "", err
	}
	reply, err := resp.ReadValue(bufio.NewReader(io.LimitReader(nc, maxHelloReply)), helloLimits)
	if err != nil {
		return "", "", err
	}
	if len(reply.Elems) < 4 { // the text of an error may repeat the password
		return "", "", errors.New("the command was refused")
	}
	return reply.Elems[1].Str, reply.Elems[3].Str, nil
}
