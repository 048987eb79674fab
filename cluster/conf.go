package cluster

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

// nodes.conf has Redis' syntax, so that a node can be started by either
// program from the other's file:
//
//	<id> <host:port@busport[,hostname[,name=value...]]> <flags> <primary> <ping-sent> <pong-received> <epoch> <link> [slots...]
//	vars currentEpoch <n> lastVoteEpoch <n> [name value]...
//
// What Redis does not have is on the vars line, whose unknown names it skips:
//
//	node-format    version of the file format, 1 if absent: see confFormat
//	node-boot      counter of the life that wrote the file
//	node-cluster   id of the cluster
//	node-votes     id:id:epoch,... a primary, who wants its place, and the epoch of an election of which this
//	               node does not know how it ended: see openVote
//	node-wants     1: this primary wants a replica, see replica_migration.go
//	node-past      id,... of the histories that the data has gone through, the last one at the end: see noteHistory
//	node-former-ids   shard:id,... of the histories of shards that the node has left: see files.go
//	node-former-slots slots,... that the shard no longer owns, and of which a data file may have keys
//	node-lease     for how many ms the answers of this node may give others a lease
//	node-foreign   1: this replica may still have the data of another shard
//	node-unsaved   1: the AOF of this primary lacks data that it has taken over
//	node-promoted  offset at which a replication ID begins that node-past lacks: see files_promotion.go
//	node-origins   id:epoch:boot:resumed:offset[:promotion],... where those of node-past began: see historyOrigin
//	node-final-save id:offset of a node that has saved more at its shutdown: see copies_saved.go
//	node-stale     1: this replica's data is older than cluster-replica-validity-factor allows
//	node-incoming  slots,... that have keys which are not the node's: they come in (migration.go) or are being deleted
//	node-trial     id: this node has a provisional claim to some of those, which that node has released
//	node-gift      id:epoch:token:slots,... that this node has given away, and nobody may serve yet
//	node-fences    id:provisional:replaced:epoch,... see epochFence
//	node-sync      id:hex,... in-sync sets and cluster-durability: see syncRecord.encode
//	node-mode      version:mode:reason that cluster-durability auto means: see insync_mode.go
//	node-open-slots slot:state:id,... that this replica's primary is migrating (m) or importing (i)
//	node-aliases   id:host,... announced hosts that older releases reject on a node's line: see names.go
//	node-document  hex: the cluster document, see document.append
//	node-proposal  hex: the generation and the node whose proposal of a first document this node has accepted
//	node-copied    1: this node has copied the old voters' state in the document's round: see voters_copy.go
//	node-raft      serial:id of the Raft file, and this node's Raft ID or 0: see voters_file.go
//	node-pinned    cluster-pinned-from:state, where the state is open or closed: see pinning.go
//	node-regions   id:hex,... the regions of the nodes, and the promotions of their claims: see encodeRegion
//	node-saves     id:counter:rollback:refuses,... see directoryRecord
//	node-new       1: the cluster has never run release 0.6.0 or older: see legacy.go
//	node-members   id:version:state[:boot.nonce.seq],... membership (state m or f) and record versions
const (
	varFormat  = "node-format"
	varBoot    = "node-boot"
	varCluster = "node-cluster"
	varMembers = "node-members"
	varVotes   = "node-votes"
	varWants   = "node-wants"
	varLease   = "node-lease"
	varPast    = "node-past"
	varForeign = "node-foreign"
	varUnsaved = "node-unsaved"
	varStale   = "node-stale"
	varSaves   = "node-saves"
	varPinned  = "node-pinned"
	varRegions = "node-regions"

	varIncoming          = "node-incoming"
	varProvisionalClaim  = "node-trial"
	varOutgoingMigration = "node-gift"

	varAliases   = "node-aliases"
	varFences    = "node-fences"
	varSync      = "node-sync"
	varMode      = "node-mode"
	varOpenSlots = "node-open-slots"

	varDocument = "node-document"
	varProposal = "node-proposal"
	varCopied   = "node-copied"
	varRaft     = "node-raft"

	varFormerHistories = "node-former-ids"
	varFormerSlots     = "node-former-slots"
	varOrigins         = "node-origins"
	varFinalSave       = "node-final-save"
	varPromoted        = "node-promoted"
	varLock            = "node-lock"
	varNewCluster      = "node-new"
)

// conf renders nodes.conf.
func (m *Machine) conf() []byte {
	const usualPerNode = 384 // bytes
	b := make([]byte, 0, usualPerNode*len(m.order))
	if m.voters.needsNewFormat() {
		b = append(b, formatGuard+"\n"...)
	}
	if m.pinned.from > 0 {
		b = append(b, pinningGuard+"\n"...)
	}
	m.findRanges()
	for _, n := range m.order {
		b = m.appendConfNode(b, n, n.ranges)
	}
	b = append(b, "vars currentEpoch "...)
	b = strconv.AppendUint(b, m.epochs.current, 10)
	b = append(b, " lastVoteEpoch "...)
	b = strconv.AppendUint(b, m.epochs.lastVote, 10)
	b = fmt.Appendf(b, " %s %d", varFormat, m.confFormat())
	b = append(b, " "+varBoot+" "...)
	b = strconv.AppendUint(b, m.own.boot.Counter, 10)
	b = append(b, " "+varLease+" "...)
	b = strconv.AppendInt(b, m.cfg.lease().Milliseconds(), 10)
	if m.cluster != "" {
		b = append(b, " "+varCluster+" "...)
		b = append(b, m.cluster...)
	}
	b = m.appendVotes(b)
	b = m.appendConfProvenance(b)
	for _, flag := range []struct {
		name string
		on   bool
	}{{varWants, m.self.rec.WantsReplica}, {varForeign, m.dataset.foreign}, {varStale, m.dataset.stale}, {varUnsaved, m.files.unsaved}} {
		if flag.on {
			b = fmt.Appendf(b, " %s 1", flag.name)
		}
	}
	b = m.migration.appendConf(b)
	b = appendConfFences(b, m.order)
	b = m.sync.appendConf(b)
	b = m.self.rec.mode.appendConf(b)
	b = m.appendConfDirectories(b)
	b = m.voters.appendConf(b)
	b = appendConfRegions(b, m.order)
	b = appendConfAliases(b, m.order, m.self)
	b = m.pinned.appendConf(b)
	if !m.legacy {
		b = append(b, " "+varNewCluster+" 1"...)
	}
	b = m.slotRepl.copy.appendConf(b)
	b = append(b, " "+varMembers+" "...)
	for i, id := range m.sortedMembers() {
		if i > 0 {
			b = append(b, ',')
		}
		b = m.appendConfMember(b, id)
	}
	return append(b, '\n')
}

func (m *Machine) appendVotes(b []byte) []byte {
	sep := " " + varVotes + " "
	for _, o := range m.ballots.open {
		b = fmt.Appendf(b, "%s%s:%s:%d", sep, o.place, o.by, o.epoch)
		sep = ","
	}
	return b
}

func confSlots(set *slots.Set) string { return strings.ReplaceAll(set.String(), " ", ",") }

func parseConfSlots(text string) (slots.Set, error) {
	set, err := slots.ParseSet(strings.ReplaceAll(text, ",", " "))
	if err != nil {
		return slots.Set{}, err
	}
	return *set, nil
}

func (m *Machine) appendConfMember(b []byte, id string) []byte {
	e := m.members[id]
	b = append(b, id...)
	b = append(b, ':')
	b = strconv.AppendUint(b, e.Version, 10)
	if e.Forgotten {
		return append(b, ":f"...)
	}
	b = append(b, ":m"...)
	if n := m.nodes[id]; n != nil {
		v := n.rec.Version
		b = strconv.AppendUint(append(b, ':'), v.Boot.Counter, 10)
		b = strconv.AppendUint(append(b, '.'), v.Boot.Nonce, 10)
		b = strconv.AppendUint(append(b, '.'), v.Seq, 10)
	}
	return b
}

func (m *Machine) appendConfNode(b []byte, n *node, bound []slots.Range) []byte {
	r := &n.rec
	b = append(b, n.id...)
	b = append(b, ' ')
	host := r.Host
	if host == "" && n != m.self {
		host = r.HostAlias // from a file written by Redis, and the only address known so far
	}
	b = appendAddress(b, host, r.Port, r.BusPort)
	b = append(append(b, ','), r.Hostname...)
	if r.TLSPort != 0 {
		b = fmt.Appendf(b, ",tls-port=%d", r.TLSPort)
	}
	b = r.clients.appendConf(b)
	if r.HumanName != "" && validHumanName(r.HumanName) {
		b = fmt.Appendf(b, ",nodename=%s", r.HumanName)
	}
	if r.Shard != "" {
		b = append(append(b, ",shard-id="...), r.Shard...)
	}
	b = append(b, ' ')
	b = append(b, flagWords(n == m.self, n.primary(), n.pfail, n.fail, host == "" && n != m.self, r.NoFailover)...)
	b = append(b, ' ')
	b = append(b, orDash(r.Primary)...)
	b = appendNumbers(b, n.pulse.pingSent.Load(), n.pulse.pongReceived.Load(), int64(r.ConfigEpoch))
	if n.link || n == m.self {
		b = append(b, " connected"...)
	} else {
		b = append(b, " disconnected"...)
	}
	for _, r := range bound {
		b = append(b, ' ')
		b = r.Append(b)
	}
	if n == m.self {
		b = appendMoves(b, moves(m.migrating), moves(m.importing))
	}
	return append(b, '\n')
}

func moves(of map[slots.Slot]*node) []move {
	out := make([]move, 0, len(of))
	for _, s := range sortedKeys(of) {
		out = append(out, move{s, of[s].id})
	}
	return out
}

// Saved is the content of a nodes.conf.
type Saved struct {
	Self         string
	Nodes        []SavedNode
	CurrentEpoch uint64
	LastVote     uint64
	Boot         uint64 // counter of the last life; 0: written by Redis
	Cluster      string
	Members      map[string]Membership
	Versions     map[string]Version // of records
	Lease        time.Duration      // that its answers gave others
	Past         []uint32           // histories of its data
	Wants        bool               // the node is a primary that wants a replica
	Foreign      bool               // its data may be that of another shard
	Stale        bool               // its data is too old for an automatic failover
	Votes        []SavedVote
	Incoming     slots.Set
	Trial        string // who gave those of Incoming that the node claims
	Gift         SavedGift

	aliases map[string]string     // Record.HostAlias by node
	fences  map[string]epochFence // by node
	sync    map[string]syncRecord // by node
	open    openSlots             // of the node's primary
	files   provenance
	voting  savedVoting
	pinning pinning
	mode    modeDecision

	directories map[string]directoryRecord // by node
	regions     map[string]region.Record   // by node
	newCluster  bool
}

// SavedNode is one node's line.
type SavedNode struct {
	ID        string
	Record    Record // Claims: the slots bound to it
	Fail      bool
	Migrating map[slots.Slot]string // of the node itself
	Importing map[slots.Slot]string
}

// SavedVote is a vote that By shall have the place of the primary Place. The node did not know how that ended.
type SavedVote struct {
	Place, By string
	Epoch     uint64
}

// SavedGift are slots that the node has given away without having heard of the end of it.
type SavedGift struct {
	To           string // "": there are none
	Epoch, Token uint64
	Slots        slots.Set
}

// parseOutgoingMigration reads the value of node-gift.
func (s *Saved) parseOutgoingMigration(text string) (err error) {
	f := strings.SplitN(text, ":", 4)
	if len(f) != 4 || !ValidID(f[0]) {
		return fmt.Errorf("bad value %.100q", text)
	}
	s.Gift.To = f[0]
	if s.Gift.Epoch, err = strconv.ParseUint(f[1], 10, 62); err != nil {
		return err
	}
	if s.Gift.Token, err = strconv.ParseUint(f[2], 10, 64); err != nil {
		return err
	}
	s.Gift.Slots, err = parseConfSlots(f[3])
	return err
}

// parsePast reads the value of node-past.
func (s *Saved) parsePast(text string) error {
	for item := range strings.SplitSeq(text, ",") {
		h, err := strconv.ParseUint(item, 10, 32)
		if err != nil || len(s.Past) >= maxPast {
			return fmt.Errorf("bad %s entry %.100q", varPast, item)
		}
		s.Past = append(s.Past, uint32(h))
	}
	return nil
}

// parseVotes reads the value of node-votes.
func (s *Saved) parseVotes(text string) error {
	for item := range strings.SplitSeq(text, ",") {
		f := strings.Split(item, ":")
		if len(f) != 3 || !ValidID(f[0]) || !ValidID(f[1]) || len(s.Votes) >= maxOpenVotes {
			return fmt.Errorf("bad %s entry %.100q", varVotes, item)
		}
		epoch, err := strconv.ParseUint(f[2], 10, 62)
		if err != nil {
			return fmt.Errorf("bad %s entry %.100q", varVotes, item)
		}
		s.Votes = append(s.Votes, SavedVote{f[0], f[1], epoch})
	}
	return nil
}

// parseMembers reads the value of node-members.
func (s *Saved) parseMembers(text string) error {
	for item := range strings.SplitSeq(text, ",") {
		f := strings.Split(item, ":")
		if len(f) < 3 || len(f) > 4 || !ValidID(f[0]) || f[2] != "m" && f[2] != "f" || len(s.Members) >= maxMembers {
			return fmt.Errorf("bad %s entry %.100q", varMembers, item)
		}
		version, err := strconv.ParseUint(f[1], 10, 62)
		if err != nil {
			return fmt.Errorf("bad %s entry %.100q", varMembers, item)
		}
		s.Members[f[0]] = Membership{version, f[2] == "f"}
		if len(f) == 4 {
			v, err := parseVersion(f[3])
			if err != nil {
				return fmt.Errorf("bad %s entry %.100q", varMembers, item)
			}
			s.Versions[f[0]] = v
		}
	}
	return nil
}

func parseVersion(text string) (v Version, err error) {
	f := strings.Split(text, ".")
	if len(f) != 3 {
		return v, strconv.ErrSyntax
	}
	for i, p := range []*uint64{&v.Boot.Counter, &v.Boot.Nonce, &v.Seq} {
		if *p, err = strconv.ParseUint(f[i], 10, 64); err != nil {
			return v, err
		}
	}
	return v, nil
}

// restore takes over what a former life saved.
func (m *Machine) restore(s *Saved) {
	m.epochs.current, m.epochs.lastVote = s.CurrentEpoch, s.LastVote
	m.own.boot.Counter = min(s.Boot+1, maxCount)
	m.orderBoot()
	m.legacy = s.IsLegacy()
	m.cluster, m.dataset.foreign, m.dataset.stale = s.Cluster, s.Foreign, s.Stale
	m.ballots.honorUntil = max(m.ballots.honorUntil, m.now+outlast(s.Lease))
	m.dataset.histories, m.files, m.pinned = s.Past, s.files, s.pinning
	for _, v := range s.Votes {
		m.noteVote(openVote{place: v.Place, by: v.By, epoch: v.Epoch, at: m.now})
	}
	maps.Copy(m.members, s.Members)
	for i := range s.Nodes {
		m.restoreNode(s, &s.Nodes[i])
	}
	m.self = m.nodes[s.Self]
	m.self.rec.Claims = slots.Set{}
	m.self.rec.mode = s.mode
	for i := range s.Nodes {
		sn := &s.Nodes[i]
		m.epochs.current = max(m.epochs.current, sn.Record.ConfigEpoch)
		n := m.nodes[sn.ID]
		if n == nil {
			continue
		}
		for slot := range sn.Record.Claims.All() {
			m.bind(slot, n)
		}
		if n == m.self {
			m.restoreMoves(sn)
		}
	}
	m.restoreDirectory(s)
	m.restoreMigrations(s)
	m.unsettleMigrating(&m.self.rec.sync)
	m.voters.restore(&s.voting)
	m.pilot.restore()
	m.sharing.restore(&s.voting)
	m.voters.checkSeat()
	m.slotRepl.copy, m.epochs.pending = s.open, pendingEpoch{m.self.epoch(), 1}
	if s.Boot != 0 { // Redis does not save it, and works it out from the slots
		m.self.rec.WantsReplica = s.Wants
	}
	if m.self.rec.Shard == "" {
		m.self.rec.Shard = randomID(m.rand)
	}
	replicated := m.hasReplica(m.self) || slices.ContainsFunc(m.order, m.mayFollow)
	m.recovery.on = m.self.owner() && (replicated || m.self.rec.sync.on() || m.files.unsaved || m.lacksHistories())
	m.logf(LogNotice, "Node configuration loaded, I'm %s", m.self.id)
}

func (m *Machine) restoreNode(s *Saved, sn *SavedNode) {
	e, listed := m.members[sn.ID]
	if listed && e.Forgotten && sn.ID != s.Self {
		return
	}
	if !listed {
		m.members[sn.ID] = Membership{Version: 1}
	}
	n := newNode(sn.ID)
	n.rec = sn.Record
	n.rec.Version, n.rec.fence, n.rec.sync = s.Versions[sn.ID], s.fences[sn.ID], s.sync[sn.ID]
	n.rec.directory = s.directories[sn.ID]
	n.rec.region = s.regions[sn.ID]
	n.rec.region.Synced = n.rec.region.Synced && sn.ID != s.Self
	if alias, ok := s.aliases[sn.ID]; ok {
		n.rec.HostAlias = alias
	}
	n.fail = sn.Fail && sn.ID != s.Self
	n.failAt = m.now
	n.nextPing = m.now
	m.roleKnown(n)
	m.addNode(n)
}

func (m *Machine) restoreMoves(sn *SavedNode) {
	for s, id := range sn.Migrating {
		if n := m.nodes[id]; n != nil && n != m.self {
			m.migrating[s] = n
		}
	}
	for s, id := range sn.Importing {
		if n := m.nodes[id]; n != nil && n != m.self {
			m.importing[s] = n
		}
	}
}

// restoreMigrations takes up what was between two nodes. What this one had claimed provisionally it gives up:
// its data may be gone.
func (m *Machine) restoreMigrations(s *Saved) {
	if s.Trial != "" {
		for slot := range s.Incoming.All() {
			if m.bound[slot] == m.self {
				m.bind(slot, m.nodes[s.Trial])
			}
		}
	}
	switch {
	case s.Incoming.Empty():
	case s.Trial != "": // the source has the keys, and takes the slots back
		m.dropImported(&s.Incoming)
		m.migration.beginReturn(m.nodes[s.Trial], &s.Incoming)
	default:
		m.loseKeysIfClaimed(&s.Incoming)
	}
	m.migration.restoreOutgoing(&s.Gift)
}

// shardOf invents a shard id for a node whose file had none (Redis before 7.2):
// its own until the node says otherwise; replicas share their primary's.
func shardOf(id string) string {
	h := hash64([]byte(id))
	b := make([]byte, 0, IDLen/2)
	for range IDLen / 2 {
		h = h*6364136223846793005 + 1442695040888963407
		b = append(b, byte(h>>56))
	}
	return hex.EncodeToString(b)
}
