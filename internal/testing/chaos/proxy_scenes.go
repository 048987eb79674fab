package chaos

import (
	"fmt"
	"strconv"
	"time"

	"clusternode/slots"
)

// MigrateSlot moves a slot to a shard with atomic slot migration, unless it is there.
func (c *Cluster) MigrateSlot(slot slots.Slot, to *Shard) {
	c.t.Helper()
	var asked time.Time
	c.until(fmt.Sprintf("migration of slot %d to %s", slot, to), func() string {
		if c.SlotOwner(slot).Shard == to {
			return ""
		}
		if time.Since(asked) > c.Timeout { // a failover cancels a migration
			c.beginMigration(slot, to)
			asked = time.Now()
		}
		return "it has another owner"
	})
}

// beginMigration only logs a refusal, because an earlier migration of the slot may still run.
func (c *Cluster) beginMigration(slot slots.Slot, to *Shard) {
	c.t.Helper()
	from, number := c.SlotOwner(slot), strconv.Itoa(int(slot))
	c.tell("slot %d migrates from %s to %s", slot, from, to)
	if _, err := from.ask(Patience, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", number, number, "NODE", to.Primary().Do("CLUSTER", "MYID").Str); err != nil {
		c.tell("%v", err)
	}
}

// migrateKeys moves a slot of database 0 one key at a time, so that the proxy meets ASK and TRYAGAIN.
func (c *Cluster) migrateKeys(slot slots.Slot, to *Node) {
	c.t.Helper()
	from, number, id := c.SlotOwner(slot), strconv.Itoa(int(slot)), to.Do("CLUSTER", "MYID").Str
	c.tell("slot %d migrates key by key from %s to %s", slot, from, to)
	to.Do("CLUSTER", "SETSLOT", number, "IMPORTING", from.Do("CLUSTER", "MYID").Str)
	from.Do("CLUSTER", "SETSLOT", number, "MIGRATING", id)
	host, port := to.endpoint()
	migrate := []string{"MIGRATE", host, port, "", "0", strconv.FormatInt(Patience.Milliseconds(), 10)}
	if c.Tenants {
		migrate = append(migrate, "AUTH", Password)
	}
	for {
		keys := from.Do("CLUSTER", "GETKEYSINSLOT", number, "1").Elems
		if len(keys) == 0 {
			break
		}
		from.Do(append(migrate, "KEYS", keys[0].Str)...)
		time.Sleep(10 * time.Millisecond)
	}
	to.Do("CLUSTER", "SETSLOT", number, "NODE", id)
	from.Do("CLUSTER", "SETSLOT", number, "NODE", id)
}

// after returns the shard that follows the owner of a slot.
func (c *Cluster) after(slot slots.Slot) *Shard {
	return c.Shards[(c.SlotOwner(slot).Shard.index+1)%len(c.Shards)]
}

// plannedScenes must appear to the load's clients only as a delay.
func (l *proxyLoad) plannedScenes() []Scene {
	return []Scene{
		{"every shard fails over by request", func(c *Cluster, _ *Shard) {
			for _, s := range c.Shards {
				s.Replica().TakeOver("")
				c.AwaitWhole()
			}
		}},
		{"all slots in use migrate", func(c *Cluster, _ *Shard) {
			moved := map[slots.Slot]bool{}
			for _, k := range l.keys {
				if !moved[k.slot] {
					moved[k.slot] = true
					c.MigrateSlot(k.slot, c.after(k.slot))
					c.AwaitWhole()
				}
			}
		}},
	}
}

// crashDuringMigration kills the source or the target of the migration of a pinned slot.
func crashDuringMigration(side string, pinned ...slots.Slot) Scene {
	return Scene{"the " + side + " of a migration crashes", func(c *Cluster, s *Shard) {
		slot := pinned[s.index%len(pinned)]
		to := c.after(slot)
		victim := to.Primary()
		if side == "source" {
			victim = c.SlotOwner(slot)
		}
		c.beginMigration(slot, to)
		time.Sleep(time.Duration(c.loads%10) * 5 * time.Millisecond)
		victim.Kill()
		victim.Shard.AwaitFailover(victim)
		victim.Restart()
	}}
}

// play plays scenes and ends the load. The clients must make progress before and after each scene.
func (l *proxyLoad) play(shard int, scenes ...Scene) {
	defer l.stop()
	l.awaitProgress()
	for _, scene := range scenes {
		l.c.AwaitWhole() // scenes count on a replica that can be elected
		l.c.Play(scene, shard)
		l.awaitProgress()
	}
	l.end()
	l.c.tell("%d commands acknowledged, %d errors and lost connections", l.acknowledged.Load(), len(l.disruptions))
}
