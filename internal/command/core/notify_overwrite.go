package core

import "clusternode/keyspace"

// Overwrite remembers what a key held before a command replaces its whole value, for
// the events "overwritten" and "type_changed". It is zero if both classes are off.
type Overwrite struct {
	existed bool
	was     string // the name of the type
}

// BeforeOverwrite notes what a key holds before a write replaces it. Pass the result to AfterOverwrite.
func BeforeOverwrite(c *Ctx, k *Key) Overwrite {
	if c.Env.NotifyClasses(k.DB)&(NotifyOverwritten|NotifyTypeChanged) == 0 {
		return Overwrite{}
	}
	return c.overwriteOf(k)
}

func (c *Ctx) overwriteOf(k *Key) Overwrite {
	if e := LiveEntry(c, k); e.Exists() {
		return Overwrite{true, TypeName(e)}
	}
	return Overwrite{}
}

// AfterOverwrite reports the events once the new value is stored.
func AfterOverwrite(c *Ctx, k *Key, o Overwrite) {
	if o.existed {
		c.notifyOverwritten(k, o.was)
	}
}

func (c *Ctx) notifyOverwritten(k *Key, was string) {
	c.Notify(NotifyOverwritten, "overwritten", k)
	if TypeName(k.Part.Find(k.Hash, k.Bytes)) != was {
		c.Notify(NotifyTypeChanged, "type_changed", k)
	}
}

// PutResult is put for a result that replaces whatever the key holds, and its TTL.
func PutResult(c *Ctx, k *Key, t keyspace.Type, enc keyspace.Encoding, value []byte) error {
	old := BeforeOverwrite(c, k)
	err := Put(c, k, t, enc, value, 0, false, LRUForOverwrite(c, k))
	if err == nil {
		AfterOverwrite(c, k, old)
	}
	return err
}
