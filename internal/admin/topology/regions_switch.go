package topology

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/region"
	"clusternode/resp"
)

// lagSettles is how long CheckSwitch waits for a lag that is too high or not measured yet.
const lagSettles = 3 * time.Second

// SwitchShard is a shard whose primary a switch moves.
type SwitchShard struct {
	Slots      string   `json:"slots"`
	From       string   `json:"from"`
	To         string   `json:"to,omitempty"` // the new primary, once it serves
	LagSeconds *float64 `json:"lag_seconds"`  // before the switch
}

// ShardsToSwitch returns the shards whose primaries are outside a region.
func (v *View) ShardsToSwitch(name string) []SwitchShard {
	shards := []SwitchShard{}
	for _, p := range v.outside(name) {
		_, lag := v.copyIn(name, p)
		shards = append(shards, SwitchShard{Slots: p.Slots.String(), From: p.Addr, LagSeconds: LagSeconds(lag)})
	}
	return shards
}

// outside returns the primaries with slots that are not in a region.
func (v *View) outside(name string) []*Node {
	return slices.DeleteFunc(v.currentOwners(), func(p *Node) bool { return p.Region == name })
}

// CheckSwitch returns an error if a switch to a region should not begin now. Continuing or reversing one needs no check.
func (v *View) CheckSwitch(s *Access, name string, maxLag time.Duration) error {
	if advice := v.promoteAdvice(); advice != "" {
		return errors.New("a switch needs the active region. " + advice)
	}
	r := v.Regions()
	switch {
	case name == r.Target(), name == r.Leaving:
		return nil
	case r.Leaving != "":
		return v.CheckRegionsSteady()
	case !r.On() && len(v.withoutRegion()) > 0:
		return fmt.Errorf("cluster-region is not set on %s. Every node needs it", names(v.withoutRegion()))
	}
	if lost := v.LostPrimaries(); len(lost) > 0 {
		return fmt.Errorf("a switch needs every primary: %w\n%s", lost[0].Err, v.RecoveryAdvice(lost[0]))
	}
	if err := v.Each(v.Primaries(), v.checkNoMigration); err != nil {
		return err
	}
	nodes := v.reachableIn(name)
	if len(nodes) == 0 {
		return fmt.Errorf("no node of region %s answers: %w", name, v.InRegion(name)[0].Err)
	}
	return s.Await(lagSettles, func() error {
		v.revisit(s, nodes)
		return v.checkCopies(name, maxLag)
	})
}

// checkNoMigration returns an error if a primary has open slots, or takes part in an atomic slot migration.
func (v *View) checkNoMigration(p *Node) error {
	if len(p.Migrating)+len(p.Importing) > 0 {
		return fmt.Errorf("%s has migrating or importing slots. Wait until their migration has ended or, if it was interrupted, run:%s", p.Addr, v.Command("fix"))
	}
	migrations, err := p.Conn.Do("CLUSTER", "GETSLOTMIGRATIONS")
	if err != nil {
		return err
	}
	running := func(m resp.Value) bool {
		return client.FieldOf(m, "operation") == "EXPORT" && !slices.Contains([]string{"success", "failed", "cancelled"}, client.FieldOf(m, "state"))
	}
	switch {
	case !slices.ContainsFunc(migrations.Elems, running):
		return nil
	case v.Autopilot().Active():
		return fmt.Errorf("%s is migrating slots. Wait until that has ended, or pause the autopilot first:%s", p.Addr, CommandLine(v.Flags, "autopilot", "pause", p.Addr))
	}
	return fmt.Errorf("%s is migrating slots. Wait until that has ended, or stop the reshard", p.Addr)
}

// checkCopies returns an error unless each shard has a current copy in a region.
func (v *View) checkCopies(name string, maxLag time.Duration) error {
	var errs []error
	for _, p := range v.outside(name) {
		shard := fmt.Sprintf("%s (slots %s)", p.Addr, Abridged(p.Slots.String()))
		switch synced, lag := v.copyIn(name, p); {
		case !synced || lag == UnknownLag:
			errs = append(errs, fmt.Errorf("region %s has no synchronized replica of %s. Add or start one, and wait until it has the data", name, shard))
		case lag > maxLag:
			errs = append(errs, fmt.Errorf("region %s is %.3f seconds behind %s, and --max-lag is %v. Wait until it has caught up", name, lag.Seconds(), shard, maxLag))
		}
	}
	return errors.Join(errs...)
}

// SwitchRegion moves the primaries and the votes to a region, and starts the mode if it is off. It sets To of each
// shard that has moved, and tells s.Note. It stops waiting when nothing has happened for stall.
func (v *View) SwitchRegion(s *Access, name string, shards []SwitchShard, stall time.Duration) error {
	if !v.Voters().Fixed() {
		if err := v.SetVoters(s, bestInformed(v.Alive()), max(v.WantedVoters(), 3)); err != nil {
			return err
		}
	}
	if _, err := bestInformed(v.Alive()).callRegion(s, stall, "SWITCH", name); err != nil {
		return err
	}
	w := switchWatch{v: v, s: s, name: name, shards: shards, progress: time.Now()}
	nodes := v.Alive()
	for {
		v.revisit(s, nodes)
		if err := w.checkTarget(); err != nil {
			return err
		}
		w.noteProgress()
		missing := w.unfinished()
		switch {
		case missing == nil:
			return nil
		case time.Since(w.progress) > stall:
			return fmt.Errorf("the switch has made no progress for %v: %w\n%s", stall, missing, w.advice())
		case !s.Sleep(regionPoll):
			return errors.New("interrupted. " + w.advice())
		}
		w.noteWait()
	}
}

// switchWatch follows a switch, which the nodes carry out by themselves.
type switchWatch struct {
	v      *View
	s      *Access
	name   string
	shards []SwitchShard

	moved     int
	progress  time.Time // of the last shard that has moved
	noted     string    // the last reason for waiting that was reported
	committed *Voters   // the cluster document in which the switch was first seen
}

// checkTarget returns an error if someone else has changed the target since the switch began.
func (w *switchWatch) checkTarget() error {
	r, document := w.v.Regions(), w.v.Voters()
	switch {
	case r.Target() == w.name && w.committed == nil:
		w.committed = &document
	case r.Target() != w.name && w.committed != nil && document.Compare(*w.committed) > 0:
		return errors.New("another command has reversed or ended the switch. For the present state, run:" + w.v.Command("region", "list"))
	}
	return nil
}

func (w *switchWatch) noteProgress() {
	for _, p := range w.v.reachableIn(w.name) {
		for i := range w.shards {
			if shard := &w.shards[i]; shard.To == "" && !p.Replica() && p.Slots.String() == shard.Slots {
				shard.To = p.Addr
				w.moved++
				w.progress = time.Now()
				w.s.notef("Shard %d of %d: %s serves slots %s.", w.moved, len(w.shards), p.Addr, Abridged(shard.Slots))
			}
		}
	}
}

func (w *switchWatch) noteWait() {
	if waitsFor := w.v.Regions().WaitsFor; waitsFor != "" && waitsFor != w.noted && time.Since(w.progress) > voterNoteDelay {
		w.noted = waitsFor
		w.s.notef("Waiting for %s.", waitsFor)
	}
}

// unfinished says why the switch has not ended. The nodes of other regions must know of the end too, unless they are cut off.
func (w *switchWatch) unfinished() error {
	if err := w.v.unserved(w.name); err != nil {
		return err
	}
	for _, n := range w.v.Alive() {
		if (n.Regions.State != region.StateOn || n.Regions.Active != w.name) && w.v.SeenAlive(n) {
			return fmt.Errorf("%s does not know of the end of the switch yet", n.Addr)
		}
	}
	return nil
}

func (w *switchWatch) advice() string {
	text := "The nodes go on with the switch by themselves, and no write is lost. To wait for its end, run:" + w.v.Command("region", "switch", w.name)
	if leaving := w.v.Regions().Leaving; leaving != "" {
		text += "\nTo reverse it, run:" + w.v.Command("region", "switch", leaving)
	}
	return text
}
