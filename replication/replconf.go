package replication

import (
	"fmt"
	"math"
	"strings"

	"clusternode/internal/storage/compression"
	"clusternode/resp"
)

// Replconf is what a replica told about itself by REPLCONF, over all of its calls.
type Replconf struct {
	Port int    // listening-port
	IP   string // ip-address; empty: the peer's

	EOF    bool // capa eof: takes payloads of unknown size
	PSYNC2 bool // capa psync2: understands +CONTINUE with an ID

	ClusterDatabases int // capa cluster-databases=N; 0: not announced
	PinnedFrom       int // capa cluster-pinned-from=N; 0: not announced

	Compresses bool // capa value-compression

	// From capa member=NAME@ID: the replica's name for synchronous replication, and the node ID that it expects here.
	Member, PrimaryID string

	// For a primary that may have lost writes in a crash.
	LastWrite *int64 // capa last-write=OFFSET: only commands such as PING have followed; nil: not announced
	Directed  bool   // capa directed: REPLICAOF has named this primary since the replica's link was last up

	RDBOnly          bool // wants the payload and no stream
	ExcludeData      bool // the payload shall be without keys
	ExcludeFunctions bool // and without functions

	Ack, FAck int64 // the greatest offsets acknowledged: applied, and safe on disk
	RAck      int64 // the greatest offset of a receipt; see AppendReceipt
	Resigned  bool  // see AppendResignation

	valkeyMajor int  // from version; 0 if it was not sent
	redisRDB    bool // capa redis-rdb
	rdbChannel  bool // capa rdb-channel-repl

	types typeSet // capa type=NAME
}

// Filtered reports whether the replica wants only a part of the data.
func (r *Replconf) Filtered() bool { return r.ExcludeData || r.ExcludeFunctions }

// Standalone reports whether the replica is a server that is no cluster node of this kind. Tools announce no port.
func (r *Replconf) Standalone() bool { return r.Port != 0 && !r.RDBOnly && r.ClusterDatabases == 0 }

// ReplconfAction is what a REPLCONF asks of the server beyond keeping what it says.
type ReplconfAction int

const (
	ReplconfReply  ReplconfAction = iota // reply OK, or the error
	ReplconfSilent                       // nothing, not even a reply
	ReplconfAcked                        // no reply: Ack and FAck are news; note the time
	ReplconfGetAck                       // no reply: a replica acknowledges to its primary at once
)

// capaDatabases precedes the number of databases of a cluster replica. Other servers ignore it.
const capaDatabases = "cluster-databases="

// capaPinned precedes the first pinned database of a cluster replica. Other servers ignore it.
const capaPinned = "cluster-pinned-from="

// capaMember precedes Replconf.Member and PrimaryID. Other servers ignore it.
const capaMember = "member="

// The capabilities for Replconf.LastWrite and Directed. Other servers ignore them.
const (
	capaLastWrite = "last-write="
	capaDirected  = "directed"
)

const maxHost = 255 // bytes of an address

// Parse takes in a call of REPLCONF; args stand behind the command's name.
// replica: the connection is a replica's, others acknowledge nothing. What stands
// before a wrong option counts. errText is empty if there is no error.
func (r *Replconf) Parse(args [][]byte, replica bool) (do ReplconfAction, errText string) {
	if len(args)%2 != 0 {
		return ReplconfReply, resp.ErrSyntax
	}
	for i := 0; i < len(args); i += 2 {
		value := args[i+1]
		switch strings.ToLower(string(args[i])) {
		case "listening-port":
			port, ok := resp.ParseInt(value)
			if !ok {
				return ReplconfReply, resp.ErrNotInteger
			}
			r.Port = int(port)
		case "ip-address":
			if len(value) > maxHost {
				return ReplconfReply, fmt.Sprintf("ERR REPLCONF ip-address provided by replica instance is too long: %d bytes", len(value))
			}
			r.IP = string(value)
		case "capa":
			r.EOF = r.EOF || strings.EqualFold(string(value), "eof")
			r.PSYNC2 = r.PSYNC2 || strings.EqualFold(string(value), "psync2")
			r.redisRDB = r.redisRDB || strings.EqualFold(string(value), capaRedisRDB)
			if text, ok := strings.CutPrefix(string(value), capaDatabases); ok {
				n, ok := resp.ParseInt([]byte(text))
				if !ok || n < 1 || n > math.MaxInt32 {
					return ReplconfReply, resp.ErrNotInteger
				}
				r.ClusterDatabases = int(n)
			}
			if text, ok := strings.CutPrefix(string(value), capaPinned); ok {
				n, ok := resp.ParseInt([]byte(text))
				if !ok || n < 1 || n > math.MaxInt32 {
					return ReplconfReply, resp.ErrNotInteger
				}
				r.PinnedFrom = int(n)
			}
			if text, ok := strings.CutPrefix(string(value), capaMember); ok {
				member, primary, _ := strings.Cut(text, "@")
				if len(member) > maxHost || !ValidID(primary) {
					return ReplconfReply, resp.ErrSyntax
				}
				r.Member, r.PrimaryID = member, primary
			}
			if text, ok := strings.CutPrefix(string(value), capaLastWrite); ok {
				n, ok := resp.ParseInt([]byte(text))
				if !ok || n < 0 {
					return ReplconfReply, resp.ErrNotInteger
				}
				r.LastWrite = &n
			}
			r.Directed = r.Directed || string(value) == capaDirected
			r.Compresses = r.Compresses || strings.EqualFold(string(value), compression.Capability)
			r.noteType(string(value))
			r.rdbChannel = r.rdbChannel || strings.EqualFold(string(value), "rdb-channel-repl")
		case "version":
			if errText := r.version(value); errText != "" {
				return ReplconfReply, errText
			}
		case "ack":
			return r.ack(args[i+1:], replica), ""
		case "getack":
			return ReplconfGetAck, ""
		case "rdb-only":
			n, ok := resp.ParseInt(value)
			if !ok {
				return ReplconfReply, resp.ErrNotInteger
			}
			if n < 0 || n > 1 {
				return ReplconfReply, "ERR value is out of range, value must between 0 and 1"
			}
			r.RDBOnly = n == 1
		case "rdb-filter-only":
			if errText := r.filter(value); errText != "" {
				return ReplconfReply, errText
			}
		default:
			return ReplconfReply, "ERR Unrecognized REPLCONF option: " + resp.Quoted(args[i])
		}
	}
	return ReplconfReply, ""
}

// ack takes an offset, and the optional FACK, RACK or RESIGN behind it.
func (r *Replconf) ack(args [][]byte, replica bool) ReplconfAction {
	offset, ok := resp.ParseInt(args[0])
	if !replica || !ok {
		return ReplconfSilent
	}
	r.Ack = max(r.Ack, offset)
	if len(args) > 2 && strings.EqualFold(string(args[1]), "fack") {
		if offset, ok = resp.ParseInt(args[2]); !ok {
			return ReplconfSilent
		}
		r.FAck = max(r.FAck, offset)
	}
	if len(args) > 2 && strings.EqualFold(string(args[1]), "rack") {
		if offset, ok = resp.ParseInt(args[2]); !ok {
			return ReplconfSilent
		}
		r.RAck = max(r.RAck, offset)
	}
	r.Resigned = r.Resigned || len(args) > 2 && strings.EqualFold(string(args[1]), "resign")
	return ReplconfAcked
}

// filter takes the parts that the payload shall have, a list of words.
func (r *Replconf) filter(value []byte) (errText string) {
	words, ok := resp.SplitWords(value, nil)
	if !ok {
		return "ERR Missing rdb-filter-only values"
	}
	r.ExcludeData, r.ExcludeFunctions = true, true
	for _, word := range words {
		if !strings.EqualFold(string(word), "functions") {
			return "ERR Unsupported rdb-filter-only option: " + resp.Quoted(word)
		}
		r.ExcludeFunctions = false
	}
	return ""
}

// ParsePSYNC takes the arguments of PSYNC, behind its name. It reports whether a
// primary asks its replica to take over.
func ParsePSYNC(args [][]byte) (r Request, failover bool, errText string) {
	failover = len(args) > 2 && strings.EqualFold(string(args[2]), "failover")
	r.ID = string(args[0])
	offset, ok := resp.ParseInt(args[1])
	if !ok {
		return r, failover, resp.ErrNotInteger
	}
	r.Offset = offset
	return r, failover, ""
}

// SentVersion reports whether the replica sent REPLCONF version, as Valkey does, and this server after its first release.
func (r *Replconf) SentVersion() bool { return r.valkeyMajor > 0 }
