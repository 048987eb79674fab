package region

import (
	"cmp"
	"slices"

	"clusternode/internal/datasafety/recency"
)

// MaxName bounds the name of a region, in bytes.
const MaxName = 63

// NameRule describes the names that ValidName accepts.
const NameRule = "at most 63 letters, digits, '-', '.' and '_'"

// ValidName reports whether text can name a region. The empty text means that there is none.
func ValidName(text string) bool {
	for _, c := range []byte(text) {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		digit := c >= '0' && c <= '9'
		if !letter && !digit && c != '-' && c != '.' && c != '_' {
			return false
		}
	}
	return len(text) <= MaxName
}

// Promotion identifies a forced promotion of a region, and is 0 before the first one. A greater value outranks every
// epoch of a smaller one. The high 32 bits count the promotions. The low ones are random, so that two regions that are
// promoted at the same time do not tie.
type Promotion uint64

// MaxPromotion leaves room to store a Promotion as a signed number.
const MaxPromotion Promotion = 1<<62 - 1

// Count is the number of promotions up to this one.
func (p Promotion) Count() int64 { return int64(p >> 32) }

// Next returns a promotion that outranks p.
func (p Promotion) Next(random uint32) Promotion {
	return min((p>>32+1)<<32|Promotion(random), MaxPromotion)
}

// MaxDetached bounds Document.Detached.
const MaxDetached = 32

// Document is the part of the cluster document about regions. The zero value means that the mode was never on.
type Document struct {
	// Active is the region of the voters. It is "" while the mode is off.
	Active string
	// Next is the region that a switch moves the primaries to, or "". It becomes Active when they are all there.
	Next string
	// Leaving is the region that a switch moves them from, or "". Its nodes are not standbys until the switch ends.
	Leaving string

	Promotion Promotion
	Promoted  string // the region of that promotion

	// Detached lists the regions that reshards do not wait for. The slice is shared and never modified.
	Detached []string
	// Ended means that an operator has turned the mode off, so that cluster-active-region does not start it again.
	Ended bool
}

// On reports whether the cluster has an active region.
func (d *Document) On() bool { return d.Active != "" }

// Switching reports whether a switch is in progress.
func (d *Document) Switching() bool { return d.Next != "" }

// Target is the region in which the primaries belong.
func (d *Document) Target() string { return cmp.Or(d.Next, d.Active) }

// Standby reports whether the nodes of a region are standbys. So is a node without a region.
func (d *Document) Standby(name string) bool {
	return d.On() && (name == "" || name != d.Active && name != d.Next && name != d.Leaving)
}

// Remote reports whether a primary's writes must not wait for a replica, given their regions. A standby that had to
// take over still has the replicas of its own region.
func (d *Document) Remote(replica, primary string) bool {
	return d.Standby(replica) && replica != primary
}

// MayVote reports whether the nodes of a region can be given a vote.
func (d *Document) MayVote(name string) bool { return !d.On() || name == d.Active }

// Obsolete reports whether a node's data may have writes that the last promotion has given up.
func (d *Document) Obsolete(r *Record) bool { return r.Data < d.Promotion && r.Name != d.Promoted }

// Binds reports whether releases without regions must neither read the cluster's files nor join it.
func (d *Document) Binds() bool { return d.On() || d.Promotion != 0 }

// Equal reports whether two versions have the same content.
func (d *Document) Equal(o *Document) bool {
	sameRoles := d.Active == o.Active && d.Next == o.Next && d.Leaving == o.Leaving && d.Ended == o.Ended
	return sameRoles && d.Promotion == o.Promotion && d.Promoted == o.Promoted && slices.Equal(d.Detached, o.Detached)
}

// Record is the part of a node's record about regions. It is the zero value in a cluster without them.
type Record struct {
	Name  string // cluster-region
	First string // cluster-active-region

	// Claims is the promotion under which a primary got its slots. Learning of a later one does not change it.
	Claims Promotion
	// Data is the promotion under which the node's replication ID began.
	Data Promotion
	// Synced means that the node is a replica that receives its primary's stream, and has a complete copy.
	Synced bool
	// Imported is the end of the shard's last slot import. A copy that ends before it lacks old keys.
	Imported Mark
}

// Mark is a position in the replication stream of a shard.
type Mark struct {
	History    uint32 // a hash of the replication ID
	Generation recency.Generation
	Offset     int64
}

// Includes reports whether data that ends at m has the writes up to o.
func (m Mark) Includes(o Mark) bool {
	sameLine := m.History == o.History || m.Generation.Compare(o.Generation) >= 0
	return sameLine && m.Offset >= o.Offset
}
