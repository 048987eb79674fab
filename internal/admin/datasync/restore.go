package datasync

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"clusternode/internal/admin/dumpconv"
	"clusternode/rdb"
)

// maxConverted bounds the payloads that are converted for the target, which happens in memory.
const maxConverted = 24 << 20

var errNoFieldTTLs = errors.New("the hash has field TTLs, which the target does not support")

// keyMetadata is what RESTORE sets besides the value.
type keyMetadata struct {
	expireAt   int64 // for the target; 0 for none
	idle, freq int64 // negative if unknown
}

// restore replaces a.key on the target with the DUMP payload in a.value.
func (a *applier) restore(meta keyMetadata) error {
	payload, err := rdb.InspectPayload(&a.value, a.value.size)
	if err != nil {
		return err
	}
	if dumpconv.IsEmptyHash(a.value.memory) && a.value.file == nil {
		_, err := a.out.keyCommand("unlink", a.key, 0)
		return err
	}
	if payload.HasFieldTTLs() {
		return a.restoreFields(meta.expireAt, payload)
	}
	var converted []byte
	if !slices.Contains(a.target.Versions, payload.Version) && payload.Version >= dumpconv.Versions[0] { // Every target reads older ones.
		a.target.converting.Lock()
		defer a.target.converting.Unlock()
		if converted, err = a.convert(payload.Version); err != nil {
			if name := payload.TypeName(); name != "" {
				err = fmt.Errorf("the value is of type %s: %w", name, err)
			}
			return unfitError{err}
		}
	}
	if a.value.size > a.target.MaxArgument {
		return unfitError{fmt.Errorf("the serialized value has %d bytes: raise proto-max-bulk-len and client-query-buffer-limit on the target above that", a.value.size)}
	}
	if payload.MayLink() {
		if err := a.requireLinksInSlot(); err != nil {
			return err
		}
	}
	options := dumpconv.Options{Replace: true, Idle: meta.idle, Freq: meta.freq}
	if meta.expireAt != 0 {
		a.noteExpiry(a.key, KeyTTL)
	}
	l, err := a.out.keyCommand("restore", a.key, int64(2+options.Len()))
	if err != nil {
		return err
	}
	l.describe(payload.TypeName())
	l.number(meta.expireAt)
	if converted != nil {
		l.bytes(converted)
	} else if err := l.blob(&a.value); err != nil {
		return err
	}
	options.Write(l.text, l.number)
	return nil
}

func (a *applier) convert(version int) ([]byte, error) {
	if a.value.size > maxConverted {
		return nil, fmt.Errorf("the target cannot read RDB version %d, and sync converts only values of up to %d MiB: use a newer target", version, maxConverted>>20)
	}
	payload := make([]byte, a.value.size)
	if _, err := io.ReadFull(a.value.reader(), payload); err != nil {
		return nil, err
	}
	converted, reduced := a.target.Converter.Fit(payload, a.target.Versions)
	if converted == nil {
		return nil, errors.New("the value cannot be converted to an RDB version that the target reads")
	}
	if reduced {
		a.host.Differs(reducedStream, a.key)
	}
	return converted, nil
}

// restoreFields writes a hash with field TTLs by commands. Redis and Valkey cannot read each other's payloads for
// it, and RESTORE may drop fields whose time has passed.
func (a *applier) restoreFields(expireAt int64, payload rdb.PayloadInfo) error {
	if !a.target.has("hpexpireat") {
		return errNoFieldTTLs
	}
	if _, err := a.out.keyCommand("unlink", a.key, 0); err != nil {
		return err
	}
	err := payload.Fields(func(field, value []byte, at int64) error {
		l, err := a.out.keyCommand("hset", a.key, 2)
		if err != nil {
			return err
		}
		l.bytes(field)
		l.bytes(value)
		if at == 0 {
			return nil
		}
		if at, err = a.fieldExpiry(at); err != nil {
			return err
		}
		if l, err = a.out.keyCommand("hpexpireat", a.key, 4); err != nil {
			return err
		}
		l.number(at)
		l.text("FIELDS")
		l.number(1)
		l.bytes(field)
		return nil
	})
	if err != nil || expireAt == 0 {
		return err
	}
	return a.expire(expireAt)
}

// expire sets the expiration time of a.key, which Target.expiry has returned.
func (a *applier) expire(at int64) error {
	a.noteExpiry(a.key, KeyTTL)
	l, err := a.out.keyCommand("pexpireat", a.key, 1)
	if err == nil {
		l.number(at)
	}
	return err
}
