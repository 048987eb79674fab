package datasync

import (
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/keyspec"
)

// Method is how sync reads the source.
type Method string

// The methods. The zero value chooses PSYNC if the source allows it.
const (
	PSYNC Method = "psync"
	Scan  Method = "scan"
)

// Source describes what the source's nodes allow. All shards share it.
type Source struct {
	allowed.Source
	Method     Method
	Standalone bool
	Ours       bool          // it is clusternode
	Commands   keyspec.Table // empty if it withholds COMMAND
	Rate       int           // keys per second and shard; 0 for no limit

	shards        int
	notifications bool // sync turns them on
}

// watches reports whether to listen for changes. Notifications may be on even if the source does not tell.
func (s *Source) watches() bool { return s.Tracking || s.Subscribe }

// changeLimit returns the memory for the names of the keys that one shard has to copy again.
func (s *Source) changeLimit() int { return max(changeBytes/max(s.shards, 1), 1<<20) }

// chooseMethod probes the source.
func (y *Syncer) chooseMethod(sources, _ []syncNode) error {
	s := &y.from
	for i, n := range sources {
		found, err := allowed.Probe(y.s.Ctx, n.Addr, y.o.SourceWho, &n.Slots)
		if err != nil {
			return y.o.ExplainSource(err)
		}
		if i > 0 {
			found = found.And(s.Source)
		}
		s.Source = found
	}
	commands, err := sources[0].Conn.Do("COMMAND")
	if err != nil && client.ErrorReply(err) == "" {
		return y.o.ExplainSource(err)
	}
	s.Commands, s.Ours = keyspec.Parse(commands), client.InfoField(sources[0].info, "clusternode_version") != ""
	s.Method, s.Rate, s.shards = y.o.Method, y.o.Rate, len(sources)
	s.Standalone = y.source.standalone
	noStream := "the source withholds PSYNC or REPLCONF"
	if allowed.MajorVersion(sources[0].info) < 7 {
		noStream = fmt.Sprintf("the source runs %s, and PSYNC needs 7.0 or later", sources[0].product())
	} else if !allowed.ShowsOffset(sources[0].info) {
		noStream = "the source withholds its replication offset in INFO, which PSYNC needs"
	}
	switch {
	case s.Method == PSYNC && !s.Replicate:
		return fmt.Errorf("%s: omit --method psync to copy with SCAN", noStream)
	case s.Method != Scan && s.Replicate:
		s.Method = PSYNC
		if y.o.EnableNotifications {
			y.s.Note("--enable-notifications is not needed, because the source allows PSYNC.")
		}
		return nil
	case s.Method == Scan && !(s.Scan && s.Keys):
		return errors.New("--method scan needs SCAN and the permission to read all keys of the source")
	case !s.Scan || !s.Keys:
		return fmt.Errorf("%s. Without it, sync needs SCAN and the permission to read all keys", noStream)
	case s.Method == "":
		y.s.Note("%s.", strings.ToUpper(noStream[:1])+noStream[1:])
	}
	s.Method, y.source.info = Scan, []string{"INFO"} // Servers before 7.0 take only one section.
	return y.chooseFeed()
}

func (y *Syncer) chooseFeed() error {
	s := &y.from
	fromTenant := y.target.tenants.from.Number != 0
	if fromTenant { // Only its own clients learn of its changes.
		s.Tracking, s.Subscribe = false, false
	}
	switch {
	case !y.o.EnableNotifications:
	case fromTenant:
		return errors.New("--enable-notifications does not work with a tenant as the source")
	case s.Feed() != allowed.Passes:
		y.s.Note("--enable-notifications is not needed, because sync can use %s.", s.Feed())
	case !s.Configure || !s.Subscribe:
		return errors.New("--enable-notifications needs CONFIG GET, CONFIG SET and PSUBSCRIBE on the source. " +
			"Omit it; sync also uses notifications that were turned on in the service's settings")
	default:
		s.notifications, s.Notifies = true, true
	}
	reads, limit := "DUMP", "without a limit"
	if !s.Dump {
		reads = "the commands of each type"
	}
	if s.Rate > 0 {
		limit = fmt.Sprintf("at most %d keys per second and shard", s.Rate)
	}
	y.s.Note("Copying with SCAN and %s, %s. Changes are found through %s.", reads, limit, s.Feed())
	if s.Feed() == allowed.Passes && s.Configure && s.Subscribe {
		y.s.Note("With --enable-notifications, the target would follow the source more closely.")
	}
	return nil
}
