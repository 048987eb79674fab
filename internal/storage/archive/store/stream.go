package store

import (
	"context"
	"fmt"
	"io"
	"io/fs"
)

// Streaming is a Store that also handles objects that do not fit in memory.
type Streaming interface {
	Store
	// Upload is like Put. If it fails, it removes the parts that it has sent, even if ctx has ended.
	Upload(ctx context.Context, name string, content io.Reader) error
	// Download returns an object's content and size. The error matches fs.ErrNotExist if it is missing.
	Download(ctx context.Context, name string) (io.ReadCloser, int64, error)
}

// missingError is the name of an object that does not exist.
type missingError string

func (e missingError) Error() string { return "the object " + string(e) + " does not exist" }
func (e missingError) Unwrap() error { return fs.ErrNotExist }

func get(ctx context.Context, from Streaming, name string, limit int64) ([]byte, error) {
	content, size, err := from.Download(ctx, name)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	if size > limit {
		return nil, fmt.Errorf("%s: %w", name, ErrTooLarge)
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(content, data); err != nil {
		return nil, fmt.Errorf("reading %s: %w", name, err)
	}
	return data, nil
}
