package cluster

import (
	"encoding/binary"
	"math"
	"net/netip"

	"clusternode/internal/commit"
	"clusternode/internal/indexstate"
	"clusternode/internal/region"
	"clusternode/slots"
)

// Record is what a node says about itself. Only its owner changes it, except for Host: see locate.go.
type Record struct {
	ID      string
	Version Version

	Host                   string // IP address (or hostname, if announced) that peers and clients use; "" unknown
	Port, TLSPort, BusPort int    // 0: none
	Hostname, HumanName    string
	Shard                  string
	ShardName              string // cluster-shard-name; "" if it has none
	Primary                string // node id; "" if the node is a primary
	Cluster                string // id of the cluster, "" before it is settled: see meet.go
	ConfigEpoch            uint64
	Claims                 slots.Set // of a primary
	NoFailover             bool      // cluster-replica-no-failover
	WantsReplica           bool      // of a primary: see replica_migration.go
	Forced                 bool      // its last promotion was a CLUSTER FAILOVER FORCE or TAKEOVER: see lease.go

	// Outer is where clients of further listeners find the node; Port 0: there is none.
	Outer [MaxListeners]slots.Endpoint

	// Of a primary to which slots move, see migration.go.
	Incoming  slots.Set // slots whose keys come in, or are being deleted; those that it claims are provisional
	TrialOf   string    // who gave those; "": there are none
	TrialOver uint64    // the configEpoch that they had there

	fence epochFence
	sync  syncRecord
	mode  modeDecision // empty in recalled records
	proof commit.Proof // see insync_proof.go; it is not saved
	loads Position     // Data.File of a replica that is loading; it is not saved

	conclusiveProof commit.Proof // like proof

	clients   ClientEndpoints
	addresses addressList // see locate.go; it is not saved
	lineage   lineageRecord
	directory directoryRecord

	// Recalled: who tells of the node knows it from its own nodes.conf, which does not hold everything.
	Recalled bool

	// Capabilities is empty in records of older releases and in recalled records.
	Capabilities Capabilities

	// ExtraDatabases is the number of databases besides database 0: see databases.go.
	ExtraDatabases int

	// HostAlias replaces Host if cluster-announce-ip is a name that older releases reject: see names.go.
	HostAlias string

	// Zone is availability-zone. It is empty in recalled records.
	Zone string

	// Diverged: the node could not apply a command of its primary, see diverged.go.
	Diverged bool

	machine  string // AutopilotConfig.Machine
	voters   int    // cluster-voters
	witness  bool   // cluster-witness
	abstains bool   // it is in the Raft group, but has lost its state; or it was rolled back
	shares   bool   // its document has a shared state
	pilot    pilotRecord
	pinning  pinning
	indexes  indexstate.State
	region   region.Record
}

// MaxListeners bounds cluster-listener: their endpoints are part of the record.
const MaxListeners = 3

// IsPrimary reports whether the record is a primary's.
func (r *Record) IsPrimary() bool { return r.Primary == "" }

// differsOnlyInClaims reports whether r says the same as an earlier record, except for its claims and its counters. That is
// never so for a record from nodes.conf, which has no capabilities.
func (r *Record) differsOnlyInClaims(earlier *Record) bool {
	rest := *earlier
	rest.Claims, rest.Version.Seq, rest.directory.saves = r.Claims, r.Version.Seq, r.directory.saves
	return rest == *r && r.Capabilities != 0
}

// Limits of a record. Names are bounded as Redis bounds a hostname (NI_MAXHOST).
const (
	maxRecord = 8 << 10
	maxName   = 255
)

const recordFormat = 1

// Fields of an encoded record: tag, length, bytes. Unknown tags are skipped, so
// that newer releases can add some.
const (
	tagHost byte = iota + 1
	tagPorts
	tagHostname
	tagHumanName
	tagShard
	tagPrimary
	tagCluster
	tagEpoch
	tagRanges // claims as pairs (gap before the range, slots in it - 1)
	tagBitmap // claims as slots.SetBytes bytes
	tagNoFailover
	tagShardName
	tagWantsReplica
	tagOuter // per listener: port 2, length 1, host
	tagIncoming
	tagProvisionalClaim // TrialOf as an id, TrialOver
	tagRecalled
	tagIncomingBitmap
	tagCapabilities // uvarint
	tagForced
	tagFence
	tagHostAlias
	tagExtendedHumanName
	tagExtendedShardName
	tagExtraDatabases // uvarint
	tagZone
	tagDiverged
	tagSync
	tagVoters // uvarint
	tagWitness
	tagAbstains
	tagAutopilot
	tagShares
	tagPinning // uvarint, state
	tagDirectory
	tagIndexes
	tagRegion
	tagProof
	tagLoads // history 4, offset uvarint
	tagMachine
	tagLineage
	tagAddresses
	tagClients
	tagMode
	tagConclusiveProof
)

// Append encodes the record:
//
//	format 1 | id 20 | version 24 | fields: tag 1, length uvarint, bytes
func (r *Record) Append(b []byte) []byte {
	b = append(b, recordFormat)
	b = appendID(b, r.ID)
	b = appendVersion(b, r.Version)
	field := func(tag byte, value []byte) {
		if len(value) > 0 {
			b = append(b, tag)
			b = binary.AppendUvarint(b, uint64(len(value)))
			b = append(b, value...)
		}
	}
	optionalID := func(tag byte, id string) {
		if id != "" {
			field(tag, appendID(nil, id))
		}
	}
	field(tagHost, []byte(r.Host))
	var ports []byte
	for _, p := range []int{r.Port, r.TLSPort, r.BusPort} {
		ports = binary.BigEndian.AppendUint16(ports, uint16(p))
	}
	field(tagPorts, ports)
	field(tagHostname, []byte(r.Hostname))
	field(tagHostAlias, []byte(r.HostAlias))
	field(nameTag(r.HumanName, tagHumanName, tagExtendedHumanName), []byte(r.HumanName))
	optionalID(tagShard, r.Shard)
	optionalID(tagPrimary, r.Primary)
	optionalID(tagCluster, r.Cluster)
	if r.ConfigEpoch != 0 {
		field(tagEpoch, binary.AppendUvarint(nil, r.ConfigEpoch))
	}
	set := func(ranges, bitmap byte, s *slots.Set) {
		if value := appendRanges(nil, s); len(value) < slots.SetBytes {
			field(ranges, value)
		} else {
			field(bitmap, s.AppendBitmap(nil))
		}
	}
	set(tagRanges, tagBitmap, &r.Claims)
	if r.NoFailover {
		field(tagNoFailover, []byte{1})
	}
	if r.Forced {
		field(tagForced, []byte{1})
	}
	field(nameTag(r.ShardName, tagShardName, tagExtendedShardName), []byte(r.ShardName))
	if r.WantsReplica {
		field(tagWantsReplica, []byte{1})
	}
	if r.Outer != [MaxListeners]slots.Endpoint{} {
		field(tagOuter, appendEndpoints(nil, r.Outer[:]))
	}
	set(tagIncoming, tagIncomingBitmap, &r.Incoming)
	if r.TrialOf != "" {
		field(tagProvisionalClaim, binary.AppendUvarint(appendID(nil, r.TrialOf), r.TrialOver))
	}
	field(tagFence, r.fence.encode())
	if r.Recalled {
		field(tagRecalled, []byte{1})
	}
	if r.ExtraDatabases != 0 {
		field(tagExtraDatabases, binary.AppendUvarint(nil, uint64(r.ExtraDatabases)))
	}
	if r.Capabilities != 0 {
		field(tagCapabilities, binary.AppendUvarint(nil, uint64(r.Capabilities)))
	}
	field(tagZone, []byte(r.Zone))
	field(tagMachine, []byte(r.machine))
	if r.Diverged {
		field(tagDiverged, []byte{1})
	}
	field(tagSync, r.sync.encode())
	if r.voters != 0 {
		field(tagVoters, binary.AppendUvarint(nil, uint64(r.voters)))
	}
	if r.witness {
		field(tagWitness, []byte{1})
	}
	if r.abstains {
		field(tagAbstains, []byte{1})
	}
	field(tagAutopilot, r.pilot.encode())
	if r.shares {
		field(tagShares, []byte{1})
	}
	field(tagPinning, r.pinning.encode())
	field(tagDirectory, r.directory.encode())
	if r.indexes != indexstate.Ready {
		field(tagIndexes, []byte{byte(r.indexes)})
	}
	field(tagRegion, encodeRegion(&r.region))
	field(tagProof, []byte(r.proof))
	if r.loads != (Position{}) {
		history := binary.BigEndian.AppendUint32(nil, r.loads.History)
		field(tagLoads, binary.AppendUvarint(history, uint64(r.loads.Offset)))
	}
	field(tagLineage, r.lineage.encode())
	field(tagAddresses, []byte(r.addresses))
	field(tagClients, r.clients.encode())
	field(tagMode, r.mode.encode())
	field(tagConclusiveProof, []byte(r.conclusiveProof))
	return b
}

func appendEndpoints(b []byte, list []slots.Endpoint) []byte {
	for _, e := range list {
		b = binary.BigEndian.AppendUint16(b, uint16(e.Port))
		b = append(b, byte(len(e.Host)))
		b = append(b, e.Host...)
	}
	return b
}

// parseEndpoints reads as many as there are; further ones are those of a newer release.
func parseEndpoints(r reader, list []slots.Endpoint) bool {
	for i := 0; i < len(list) && len(r.b) > 0; i++ {
		port, size := r.take(2), int(r.byte())
		host := string(r.take(size))
		if r.bad || host != "" && !validHost(host) {
			return false
		}
		if host != "" {
			list[i] = slots.Endpoint{Host: host, Port: int(binary.BigEndian.Uint16(port))}
		}
	}
	return true
}

func appendRanges(b []byte, set *slots.Set) []byte {
	next := 0
	for r := range set.Ranges() {
		b = binary.AppendUvarint(b, uint64(int(r.First)-next))
		b = binary.AppendUvarint(b, uint64(r.Len()-1))
		next = int(r.Last) + 1
	}
	return b
}

func parseRanges(b []byte, set *slots.Set) bool {
	r := reader{b: b}
	for next := 0; len(r.b) > 0; {
		first := next + int(r.uvarint(slots.Count))
		last := first + int(r.uvarint(slots.Count))
		if r.bad || last >= slots.Count {
			return false
		}
		set.AddRange(slots.Range{First: slots.Slot(first), Last: slots.Slot(last)})
		next = last + 1
	}
	return !r.bad
}

func parseBitmap(b []byte, set *slots.Set) bool {
	s, err := slots.SetFromBitmap(b)
	if err == nil {
		*set = *s
	}
	return err == nil
}

// ParseRecord decodes a record. Nothing of b is kept.
func ParseRecord(b []byte) (*Record, error) {
	r := new(Record)
	if err := r.parse(b); err != nil {
		return nil, err
	}
	return r, nil
}

// parse is ParseRecord for a zero Record of the caller's. It is too large to allocate for each message.
func (r *Record) parse(b []byte) error {
	in := reader{b: b}
	if len(b) > maxRecord || in.byte() != recordFormat {
		return ErrWire
	}
	r.ID, r.Version = in.id(), in.version()
	for len(in.b) > 0 && !in.bad {
		tag := in.byte()
		if value := in.take(int(in.uvarint(maxRecord))); !in.bad && !r.setField(tag, value) {
			return ErrWire
		}
	}
	if in.bad || r.ID == noID {
		return ErrWire
	}
	return nil
}

// setField takes one decoded field; false if its value is malformed.
func (r *Record) setField(tag byte, value []byte) bool {
	f := reader{b: value}
	switch tag {
	case tagHost:
		r.Host = string(value)
		return validHost(r.Host)
	case tagPorts:
		for _, p := range []*int{&r.Port, &r.TLSPort, &r.BusPort} {
			if v := f.take(2); v != nil {
				*p = int(binary.BigEndian.Uint16(v))
			}
		}
	case tagHostname:
		r.Hostname = string(value)
		return validHostname(r.Hostname)
	case tagHumanName:
		r.HumanName = string(value)
		return validHumanName(r.HumanName)
	case tagShard:
		r.Shard = f.id()
	case tagPrimary:
		r.Primary = f.id()
	case tagCluster:
		r.Cluster = f.id()
	case tagEpoch:
		r.ConfigEpoch = f.uvarint(maxEpoch)
	case tagRanges:
		return parseRanges(value, &r.Claims)
	case tagBitmap:
		return parseBitmap(value, &r.Claims)
	case tagIncomingBitmap:
		return parseBitmap(value, &r.Incoming)
	case tagIncoming:
		return parseRanges(value, &r.Incoming)
	case tagProvisionalClaim:
		r.TrialOf, r.TrialOver = f.id(), f.uvarint(maxEpoch)
	case tagShardName:
		r.ShardName = string(value)
		return validHumanName(r.ShardName)
	case tagHostAlias:
		r.HostAlias = string(value)
		return validHostAlias(r.HostAlias)
	case tagExtendedHumanName:
		r.HumanName = string(value)
		return validExtendedName(r.HumanName)
	case tagExtendedShardName:
		r.ShardName = string(value)
		return validExtendedName(r.ShardName)
	case tagZone:
		r.Zone = string(value)
		return validZone(r.Zone)
	case tagMachine:
		r.machine = string(value)
		return validZone(r.machine)
	case tagOuter:
		return parseEndpoints(f, r.Outer[:])
	case tagForced:
		r.Forced = f.byte() != 0
	case tagNoFailover:
		r.NoFailover = f.byte() != 0
	case tagWantsReplica:
		r.WantsReplica = f.byte() != 0
	case tagFence:
		r.fence = f.fence()
	case tagSync:
		r.sync = f.syncRecord()
	case tagMode:
		r.mode = f.modeDecision()
	case tagVoters:
		r.voters = int(f.uvarint(maxVoters))
	case tagAutopilot:
		r.pilot = f.pilotRecord()
	case tagPinning:
		r.pinning = f.pinning()
	case tagDirectory:
		r.directory = f.directoryRecord()
	case tagIndexes:
		r.indexes = f.indexState()
	case tagRegion:
		r.region = f.regionRecord()
	case tagLoads:
		r.loads = Position{f.u32(), int64(f.uvarint(math.MaxInt64))}
	case tagProof:
		proof, ok := commit.ParseProof(value)
		r.proof = proof
		return ok
	case tagConclusiveProof:
		proof, ok := commit.ParseProof(value)
		r.conclusiveProof = proof
		return ok
	case tagLineage:
		var ok bool
		r.lineage, ok = parseLineage(value)
		return ok
	case tagClients:
		r.clients = f.clientEndpoints()
	case tagAddresses:
		r.addresses = addressList(value)
		return r.addresses.valid()
	case tagWitness:
		r.witness = f.byte() != 0
	case tagShares:
		r.shares = f.byte() != 0
	case tagAbstains:
		r.abstains = f.byte() != 0
	case tagDiverged:
		r.Diverged = f.byte() != 0
	case tagRecalled:
		r.Recalled = f.byte() != 0
	case tagExtraDatabases:
		r.ExtraDatabases = int(f.uvarint(math.MaxInt32 - 1))
	case tagCapabilities:
		r.Capabilities = Capabilities(f.uvarint(math.MaxUint64))
	default:
		return true
	}
	return f.end() == nil
}

// maxEpoch bounds epochs from outside: a maximum of 64 bits would leave no room
// to count on.
const maxEpoch = 1<<62 - 1

// validHost accepts an IP address or, for those who announce one, a hostname.
func validHost(s string) bool {
	addr, err := netip.ParseAddr(s)
	return err == nil && addr.Zone() == "" || s != "" && validHostname(s)
}

// validHostname accepts what cluster-announce-hostname may be: letters,
// digits, '-' and '.', so that the texts it is printed into stay parseable.
func validHostname(s string) bool { return validChars(s, "-.") }

// validHumanName accepts the node names that every release can parse.
func validHumanName(s string) bool { return validChars(s, "-._") }

func validChars(s, more string) bool {
	if len(s) > maxName {
		return false
	}
	for i := range len(s) {
		c := s[i]
		ok := c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		for j := range len(more) {
			ok = ok || c == more[j]
		}
		if !ok {
			return false
		}
	}
	return true
}
