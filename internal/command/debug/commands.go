package debug

import (
	"math/big"
	"strconv"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// Specs is DEBUG. Its subcommands are inner ones: no client sees them as
// commands of their own, but each says what it locks.
var Specs = []*core.Spec{{
	Name: "debug", Arity: -2, Flags: debugFlags, Traits: trait.NoTenants, InnerSubs: true, Handler: debugUnknown,
	Subs: []*core.Spec{
		debugSub("sleep", 3, 3, core.LockGate, debugSleep),
		debugSub("object", 3, 3, core.LockScan, debugObject),
		debugSub("set-active-expire", 3, 3, core.LockGate, debugActiveExpire),
		debugSub("compress-values", 2, 4, core.LockScan, debugCompressValues),
		debugSub("protocol", 3, 3, core.LockKeys, debugProtocol),
		debugSub("digest", 2, 2, core.LockScan, debugDigest),
		debugSub("digest-value", 2, maxArgs, core.LockScan, debugDigestValue),
		debugSub("populate", 3, 5, core.LockScan, debugPopulate),
		debugSub("listpack", 3, 3, core.LockScan, debugListpack),
		debugSub("quicklist", 3, 4, core.LockScan, debugQuicklist),
		debugSub("quicklist-packed-threshold", 3, 3, core.LockKeys, debugPackedThreshold),
		debugSub("htstats", 3, maxArgs, core.LockKeys, debugHTStats),
		debugSub("htstats-key", 3, maxArgs, core.LockScan, debugHTStatsKey),
		debugSub("set-skip-checksum-validation", 3, 3, core.LockKeys, debugSkipChecksum),
		debugSub("set-disable-deny-scripts", 3, 3, core.LockKeys, debugDisableDenyScripts),
		debugSub("reload", 2, maxArgs, core.LockGate, debugReload),
		debugSub("loadaof", 2, 2, core.LockKeys, debugLoadAOF),
		debugSub("aof-flush-sleep", 3, 3, core.LockKeys, debugAOFFlushSleep),
		debugSub("log", 3, 3, core.LockKeys, withDebugger(debugLog)),
		debugSub("pause-cron", 3, 3, core.LockGate, withDebugger(debugPauseCron)),
		debugSub("replicate", 3, maxArgs, core.LockGate, withDebugger(debugReplicate)),
		debugSub("change-repl-id", 2, 2, core.LockGate, withDebugger(debugChangeReplID)),
		debugSub("error", 3, 3, core.LockKeys, debugError),
		debugSub("clusterlink", 5, 5, core.LockKeys, debugClusterLink),
		debugSub("drop-cluster-packet-filter", 3, 3, core.LockKeys, debugPacketFilter),
		debugSub("help", 2, 2, core.LockKeys, core.HelpHandler("DEBUG",
			"AOF-FLUSH-SLEEP <microsec>",
			"    Delay each write to the AOF.",
			"CLUSTERLINK KILL <to|from|all> <node-id>",
			"    Close the cluster bus links with a node. Any direction closes both.",
			"COMPRESS-VALUES [ALWAYS <0|1>]",
			"    Do the work of value-compression now, also for values that are in use.",
			"    ALWAYS compresses every flat value before each command, whatever it gains.",
			"DROP-CLUSTER-PACKET-FILTER <packet-type>",
			"    Discard incoming cluster bus messages of this type: -1 for none, -2 for all.",
			"DIGEST",
			"    Output a hex signature representing the current DB content.",
			"DIGEST-VALUE <key> [<key> ...]",
			"    Output a hex signature of the values of all the specified keys.",
			"HTSTATS <dbid>",
			"    Return hash table statistics of the specified Redis database.",
			"HTSTATS-KEY <key>",
			"    Like HTSTATS but for the hash table stored at <key>'s value.",
			"OBJECT <key>",
			"    Show low level info about `key` and associated value.",
			"POPULATE <count> [<prefix>] [<size>]",
			"    Create <count> string keys named key:<num>. If <prefix> is specified then",
			"    it is used instead of the 'key' prefix. These are not propagated to",
			"    replicas. Cluster slots are not respected so keys not belonging to the",
			"    current node can be created in cluster mode.",
			"PROTOCOL <type>",
			"    Reply with a test value of the specified type. <type> can be: string,",
			"    integer, double, bignum, null, array, set, map, attrib, push, verbatim,",
			"    true, false.",
			"CHANGE-REPL-ID",
			"    Use a new replication ID, so that the next resynchronization is a full one.",
			"ERROR <string>",
			"    Reply with <string> as an error.",
			"LOG <message>",
			"    Log <message> at the warning level.",
			"PAUSE-CRON <0|1>",
			"    Pause active expiry, automatic saves and rewrites, client timeouts and pings",
			"    to replicas. The cluster bus keeps running.",
			"REPLICATE <command> [<arg> ...]",
			"    Send a command to the replicas without running it. Requires appendonly no.",
			"LOADAOF",
			"    Flush the AOF buffers on disk and reload the AOF in memory.",
			"RELOAD [option ...]",
			"    Save the RDB on disk and reload it back to memory. Valid <option> values:",
			"    * MERGE: conflicting keys will be loaded from RDB.",
			"    * NOFLUSH: the existing database will not be removed before load, but",
			"      conflicting keys will generate an exception and kill the server.",
			"    * NOSAVE: the database will be loaded from an existing RDB file.",
			"    Examples:",
			"    * DEBUG RELOAD: verify that the server is able to persist, flush and reload",
			"      the database.",
			"    * DEBUG RELOAD NOSAVE: replace the current database with the contents of an",
			"      existing RDB file.",
			"    * DEBUG RELOAD NOSAVE NOFLUSH MERGE: add the contents of an existing RDB",
			"      file to the database.",
			"SET-ACTIVE-EXPIRE <0|1>",
			"    Setting it to 0 disables expiring keys in background when they are not",
			"    accessed (otherwise the Redis behavior). Setting it to 1 reenables back the",
			"    default.",
			"QUICKLIST-PACKED-THRESHOLD <size>",
			"    Sets the threshold for elements to be inserted as plain vs packed nodes",
			"    Default value is 1GB, allows values up to 4GB. Setting to 0 restores to default.",
			"SET-SKIP-CHECKSUM-VALIDATION <0|1>",
			"    Enables or disables checksum checks for RDB files and RESTORE's payload.",
			"SLEEP <seconds>",
			"    Stop the server for <seconds>. Decimals allowed.",
			"LISTPACK <key>",
			"    Show low level info about the listpack encoding of <key>.",
			"QUICKLIST <key> [<0|1>]",
			"    Show low level info about the quicklist encoding of <key>.",
			"    The optional argument (0 by default) sets the level of detail",
		)),
	},
}}

const (
	debugFlags = core.Admin | core.NoScript | core.Loading | core.Stale | core.Protected
	maxArgs    = 1 << 30
)

// debugSub makes a subcommand for lo to hi arguments, both names included.
func debugSub(name string, lo, hi int, lock core.Lock, h core.Handler) *core.Spec {
	s := &core.Spec{Name: name, Arity: -2, Flags: debugFlags, Lock: lock, Handler: func(c *core.Ctx) {
		if len(c.Args) < lo || len(c.Args) > hi {
			debugUnknown(c)
			return
		}
		h(c)
	}}
	switch name {
	case "digest":
		s.Cost = func(c *core.Ctx) int64 { return allKeys(c) * 1000 }
	case "drop-cluster-packet-filter", "loadaof":
		s.Blocks = true
	case "populate":
		s.Cost = populateCost
	}
	return s
}

// allKeys counts the keys of all databases.
func allKeys(c *core.Ctx) (n int64) {
	for db := range c.KS.AllDBs() {
		n += int64(c.KS.DBSize(db))
	}
	return n
}

func debugUnknown(c *core.Ctx) { c.W.Error(resp.SubcommandSyntax(c.Args[1], "debug")) }

// debugSleep holds the gate: like the original it stops everything, so that
// tests can see what a node does whose peer hangs.
func debugSleep(c *core.Ctx) {
	seconds, err := strconv.ParseFloat(string(c.Args[2]), 64)
	if err == nil && seconds > 0 {
		time.Sleep(time.Duration(min(seconds, maxSleep) * float64(time.Second)))
	}
	c.W.OK()
}

// maxSleep is the longest DEBUG SLEEP, in seconds: ten years.
const maxSleep = 10 * 365 * 86400

// debugActiveExpire takes any text, as atoi does: what is no number is 0.
func debugActiveExpire(c *core.Ctx) {
	n, _ := resp.ParseInt(c.Args[2])
	c.Env.Node.SetActiveExpire(n != 0)
	c.W.OK()
}

// pusher is a Ctx.Owner that can send a push after the reply of the running transaction.
type pusher interface{ PushAfterReply(push []byte) }

// debugProtocol replies with one value of each type of the protocol.
func debugProtocol(c *core.Ctx) {
	w := c.W
	switch kind := c.Args[2]; {
	case core.EqualFold(kind, "string"):
		w.BulkString("Hello World")
	case core.EqualFold(kind, "integer"):
		w.Int(12345)
	case core.EqualFold(kind, "double"):
		w.Double(3.141)
	case core.EqualFold(kind, "null"):
		w.Null()
	case core.EqualFold(kind, "array"):
		w.Array(3)
		writeInts(w)
	case core.EqualFold(kind, "set"):
		w.Set(3)
		writeInts(w)
	case core.EqualFold(kind, "map"):
		w.Map(3)
		for i := range int64(3) {
			w.Int(i)
			w.Bool(i == 1)
		}
	case core.EqualFold(kind, "attrib"):
		if w.Proto >= 3 {
			w.Attribute(1)
			w.BulkString("key-popularity")
			w.Array(2)
			w.BulkString("key:123")
			w.Int(90)
		}
		w.BulkString("Some real reply following the attribute")
	case core.EqualFold(kind, "push"):
		if w.Proto < 3 {
			w.Error("ERR RESP2 is not supported by this command")
			return
		}
		// A push that a command causes comes after the command's own reply.
		w.BulkString("Some real reply following the push reply")
		push := resp.Writer{Proto: w.Proto}
		push.Push(2)
		push.BulkString("server-cpu-usage")
		push.Int(42)
		if owner, ok := c.Owner.(pusher); ok && c.C.Has(core.ClientInExec) {
			owner.PushAfterReply(push.Buf)
		} else {
			w.Buf = append(w.Buf, push.Buf...)
		}
	case core.EqualFold(kind, "verbatim"):
		w.Verbatim("txt", "This is a verbatim\nstring")
	case core.EqualFold(kind, "true"):
		w.Bool(true)
	case core.EqualFold(kind, "false"):
		w.Bool(false)
	case core.EqualFold(kind, "bignum"):
		n, _ := new(big.Int).SetString("1234567999999999999999999999999999999", 10)
		w.BigNumber(n)
	default:
		w.Error("ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false")
	}
}

func writeInts(w *resp.Writer) {
	for i := range int64(3) {
		w.Int(i)
	}
}

// populateArgs are the arguments of DEBUG POPULATE.
type populateArgs struct {
	count, size int64
	prefix      []byte
}

func parsePopulate(args [][]byte) (p populateArgs, problem string) {
	p.prefix = []byte("key")
	if p.count, problem = core.ParseBetween(args[2], 0, 1<<62, ""); problem != "" {
		return p, "ERR value is out of range, must be positive"
	}
	if len(args) > 3 {
		p.prefix = args[3]
	}
	if len(args) > 4 {
		if p.size, problem = core.ParseBetween(args[4], 0, 1<<62, ""); problem != "" {
			return p, "ERR value is out of range, must be positive"
		}
	}
	return p, ""
}

func populateCost(c *core.Ctx) int64 {
	if len(c.Args) < 3 {
		return 0
	}
	p, problem := parsePopulate(c.Args)
	if problem != "" {
		return 0
	}
	return min(p.count, 1<<30) * (1000 + min(p.size, 1<<30)/16)
}

// maxPopulateName cuts the names that DEBUG POPULATE makes, in bytes.
const maxPopulateName = 127

// debugPopulate creates strings of any slot, also of slots that other nodes
// own. Keys that exist are left alone.
func debugPopulate(c *core.Ctx) {
	p, problem := parsePopulate(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	if p.size > c.Env.Settings.MaxBulk.Load() {
		c.W.Error(resp.ErrStringTooLong)
		return
	}
	defer dataReplaced(c)
	var name []byte
	value := make([]byte, 0, max(p.size, 32))
	for i := range p.count {
		name = append(append(append(name[:0], p.prefix...), ':'), strconv.FormatInt(i, 10)...)
		name = name[:min(len(name), maxPopulateName)]
		value = strconv.AppendInt(append(value[:0], "value:"...), i, 10)
		if p.size > 0 {
			text := len(value)
			value = value[:max(int(p.size), text)]
			clear(value[text:])
			value = value[:p.size]
		}
		ok := true
		core.WithKey(c, name, func(k *core.Key) {
			if !core.LiveEntry(c, k).Exists() {
				ok = c.PutString(k, value, 0, false)
				c.Signal(k) // neither a change to be saved nor one for replicas
			}
		})
		if !ok {
			return
		}
	}
	c.W.OK()
}
