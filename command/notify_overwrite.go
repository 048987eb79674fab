package command

import "clusternode/keyspace"

// overwrite remembers what a key held before a command replaces its whole value, for
// the events "overwritten" and "type_changed". It is zero if both classes are off.
type overwrite struct {
	existed bool
	was     string // the name of the type
}

func (c *Ctx) beforeOverwrite(k *Key) overwrite {
	if c.Env.NotifyClasses(k.DB)&(NotifyOverwritten|NotifyTypeChanged) == 0 {
		return overwrite{}
	}
	return c.overwriteOf(k)
}

func (c *Ctx) overwriteOf(k *Key) overwrite {
	if e := c.live(k); e.Exists() {
		return overwrite{true, typeName(e)}
	}
	return overwrite{}
}

// afterOverwrite reports the events once the new value is stored.
func (c *Ctx) afterOverwrite(k *Key, o overwrite) {
	if o.existed {
		c.notifyOverwritten(k, o.was)
	}
}

func (c *Ctx) notifyOverwritten(k *Key, was string) {
	c.Notify(NotifyOverwritten, "overwritten", k)
	if typeName(k.Part.Find(k.Hash, k.Bytes)) != was {
		c.Notify(NotifyTypeChanged, "type_changed", k)
	}
}

// putResult is put for a result that replaces whatever the key holds, and its TTL.
func (c *Ctx) putResult(k *Key, t keyspace.Type, enc keyspace.Encoding, value []byte) error {
	old := c.beforeOverwrite(k)
	err := c.put(k, t, enc, value, 0, false, c.stampOf(k))
	if err == nil {
		c.afterOverwrite(k, old)
	}
	return err
}
