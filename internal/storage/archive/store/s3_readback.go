package store

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// replaceUnreadAfter is when another upload is tried, because a repair such as a new KMS key helps only new objects.
const replaceUnreadAfter = time.Hour

var errAltered = errors.New("the store returns other bytes than were uploaded; check the server and any proxy before it")

// upload identifies an object that the store has accepted.
type upload struct {
	name string
	size int64
	sum  [sha256.Size]byte
	time time.Time
}

// putFirst is Put until an upload has been read back, so that a store that alters objects or denies reads is noticed
// before a restore needs it. While the read fails, only the read is repeated: in a bucket with versioning, each upload
// would take more space.
func (b *bucket) putFirst(ctx context.Context, name string, data []byte) error {
	next := &upload{name: name, size: int64(len(data)), sum: sha256.Sum256(data), time: time.Now()}
	if last := b.unread.Load(); last != nil && time.Since(last.time) < replaceUnreadAfter {
		err := b.compare(ctx, last)
		if err != nil && !isLost(err) {
			return err
		}
		if err == nil && last.name == name && last.sum == next.sum {
			return nil
		}
	}
	if err := b.send(ctx, name, data); err != nil {
		return err
	}
	return b.compare(ctx, next)
}

func isLost(err error) bool { return errors.Is(err, errAltered) || errors.Is(err, fs.ErrNotExist) }

// compare reads an upload back and records the outcome.
func (b *bucket) compare(ctx context.Context, u *upload) error {
	stored, err := b.Get(ctx, u.name, u.size)
	if errors.Is(err, ErrTooLarge) || err == nil && sha256.Sum256(stored) != u.sum {
		err = errAltered
	}
	switch {
	case err == nil:
		b.readBack.Store(true)
		return nil
	case isLost(err):
		b.unread.CompareAndSwap(u, nil)
	default:
		b.unread.Store(u)
	}
	return fmt.Errorf("cannot read an upload back: %w", err)
}
