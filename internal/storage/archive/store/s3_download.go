package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"
)

var errChanged = errors.New("the object changed while it was read")

// Get starts again if the object is overwritten before a download resumes. Nodes upload the same shared state under
// one name, and encryption makes their bytes differ.
func (b *bucket) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	for attempt := 1; ; attempt++ {
		data, err := get(ctx, b, name, limit)
		if !errors.Is(err, errChanged) || attempt == attempts {
			return data, err
		}
	}
}

func (b *bucket) Download(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	if err := checkNames(name); err != nil {
		return nil, 0, err
	}
	d := &download{ctx: ctx, from: b, name: name, retrier: retrier{bucket: b}}
	if err := d.retrier.call(ctx, d.request); err != nil {
		return nil, 0, err
	}
	return d, d.size, nil
}

// download reads an object, and resumes after a broken connection. A server may close one whose reader pauses.
type download struct {
	ctx  context.Context
	from *bucket
	name string

	body         io.ReadCloser
	etag         string
	offset, size int64
	retrier      retrier
}

// request asks for the object from the offset on.
func (d *download) request(ctx context.Context) error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	body, info, _, err := d.from.client.GetObject(ctx, d.from.name, d.from.prefix+d.name, options)
	switch reply := minio.ToErrorResponse(err); {
	case reply.Code == minio.NoSuchKey:
		return missingError(d.name)
	case reply.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return errChanged
	case reply.Code != "" && reply.StatusCode == 0: // The client calls missing headers an InternalError.
		return fmt.Errorf("the reply is not that of an S3 server; check the endpoint: %v", err)
	case err != nil:
		return err
	case info.Size < 0:
		body.Close()
		return errors.New("the store's reply has no length")
	}
	if d.body == nil {
		d.size, d.etag = info.Size, info.ETag
	}
	if info.Size != d.size-d.offset || info.ETag != d.etag {
		body.Close()
		return errChanged
	}
	d.body = body
	return nil
}

func (d *download) Read(p []byte) (int, error) {
	for d.offset < d.size {
		n, err := d.body.Read(p)
		if n > 0 || err == nil {
			d.offset += int64(n)
			d.retrier.progressed()
			return n, nil
		}
		d.body.Close()
		if err := d.retrier.pause(d.ctx, err); err != nil {
			return 0, err
		}
		if err := d.retrier.call(d.ctx, d.request); err != nil {
			return 0, err
		}
	}
	return 0, io.EOF
}

func (d *download) Close() error { return d.body.Close() }
