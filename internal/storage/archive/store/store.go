package store

import (
	"context"
	"errors"
	"iter"
	"time"
)

// Store has the objects below one URL. Names are relative to it, with "/" between their elements. It is safe for
// concurrent use. An S3 request is retried for a few seconds after a temporary error; see also [OpenPatient].
type Store interface {
	// Put stores an object durably and atomically. It does not use data after it returns.
	Put(ctx context.Context, name string, data []byte) error
	// Get returns an object. The error matches fs.ErrNotExist if it is missing, and ErrTooLarge if it exceeds limit bytes.
	Get(ctx context.Context, name string, limit int64) ([]byte, error)
	// List yields the objects at any depth whose names begin with prefix and are greater than after, in byte order.
	// An error is the last element.
	List(ctx context.Context, prefix, after string) iter.Seq2[Object, error]
	// Folders returns the sorted elements that follow prefix and have objects below them. prefix is "" or ends with "/".
	// Some servers keep a folder for a while after its last object was deleted.
	Folders(ctx context.Context, prefix string) ([]string, error)
	// Delete removes any number of objects. A missing one is no error.
	Delete(ctx context.Context, names ...string) error
	// Close releases idle connections.
	Close()
}

// Object is an entry of a listing.
type Object struct {
	Name     string
	Size     int64
	Modified time.Time // by the store's clock
}

// Location says where a store is. It has no credentials.
type Location struct {
	URL      string // s3://bucket/prefix or file:///directory
	Endpoint string // of an S3-compatible server, as http(s)://host:port
	Region   string
}

// ErrTooLarge is the error for an object that exceeds the reader's limit.
var ErrTooLarge = errors.New("the object is too large")

// ErrNoDirectory is the error for reading a file:// store whose directory is missing, perhaps because a volume is not
// mounted. It does not match fs.ErrNotExist, which would say that the store is there and lacks an object.
var ErrNoDirectory = errors.New("the directory does not exist")
