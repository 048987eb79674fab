package core

import "clusternode/keyspace"

// readCompressed is the end of Ctx.Read for a compressed value.
func readCompressed(c *Ctx, k *Key, e keyspace.Entry) keyspace.Entry {
	if c.C.Flags&ClientNoTouch != 0 {
		return c.reader.Plain(e)
	}
	accessed := e.LRU()
	RecordAccess(c, e)
	return c.reader.Read(k.Part, k.Hash, e, accessed)
}

// ReleaseValues reuses the memory of the decompressed values that Ctx.Read has returned. Call it between handlers.
func ReleaseValues(c *Ctx) { c.reader.Reset() }

// TryWrite is Ctx.Write for a command that can report a lack of memory. If there is none to make a compressed value
// plain, the entry is still compressed, and can only be read, replaced or deleted.
func TryWrite(c *Ctx, k *Key) keyspace.Entry {
	e := LiveEntry(c, k)
	if e.Exists() {
		e = k.Part.TryOwn(k.Hash, k.Bytes, e)
		Touch(c, e)
	}
	return e
}

// Touched is Ctx.Write for a command that does not change the value in place, such as SET or EXPIRE. It leaves a
// compressed value as it is.
func Touched(c *Ctx, k *Key) keyspace.Entry {
	e := LiveEntry(c, k)
	if e.Exists() {
		Touch(c, e)
	}
	return e
}

// CostlyEntry returns a key's entry for a Spec.Cost that counts its elements. A compressed collection is small, and
// slow to look into, so it gives the zero Entry like a missing key.
func CostlyEntry(k *Key) keyspace.Entry {
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && !e.Compressed() {
		return e
	}
	return keyspace.Entry{}
}
