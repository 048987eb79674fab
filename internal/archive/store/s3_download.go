package store

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/minio/minio-go/v7"
)

func (b *bucket) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	return get(ctx, b, name, limit)
}

func (b *bucket) Download(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	if err := checkNames(name); err != nil {
		return nil, 0, err
	}
	d := &download{from: b, name: name}
	d.ctx, d.cancel = abortOnStall(ctx)
	if err := d.request(); err != nil {
		d.cancel(nil)
		return nil, 0, err
	}
	return d, d.size, nil
}

// download reads an object, and resumes after a broken connection. A server may close one whose reader pauses.
type download struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	from   *bucket
	name   string

	body         io.ReadCloser
	etag         string
	offset, size int64
	failures     int // since the last byte
}

// request asks for the object from the offset on.
func (d *download) request() error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	body, info, _, err := d.from.client.GetObject(d.ctx, d.from.name, d.from.prefix+d.name, options)
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return missingError(d.name)
	} else if err != nil {
		return d.from.explain(d.ctx, err)
	}
	if d.body == nil {
		d.size, d.etag = info.Size, info.ETag
	}
	if info.Size < 0 || info.Size != d.size-d.offset || info.ETag != d.etag {
		body.Close()
		return errors.New("the store's reply has no length, or the object changed while it was read")
	}
	d.body = body
	return nil
}

func (d *download) Read(p []byte) (int, error) {
	for d.offset < d.size {
		n, err := d.body.Read(p)
		if n > 0 || err == nil {
			d.offset += int64(n)
			d.failures = 0
			return n, nil
		}
		d.body.Close()
		if d.failures++; d.failures >= attempts {
			return 0, d.from.explain(d.ctx, err)
		}
		if err := d.request(); err != nil {
			return 0, err
		}
	}
	return 0, io.EOF
}

func (d *download) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}
