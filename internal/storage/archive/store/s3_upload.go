package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// S3 allows 10,000 parts of 5 MiB to 5 GiB each. Only the last may be smaller.
const (
	maxParts      = 10000
	firstPartSize = 8 << 20
)

// partSize doubles every 1,000 parts, because the object's size is not known in advance. The parts add up to 7.8 TiB,
// and a larger buffer is about a five-hundredth of what has been sent.
func partSize(number int) int64 { return firstPartSize << ((number - 1) / 1000) }

func (b *bucket) Put(ctx context.Context, name string, data []byte) error {
	if err := checkNames(name); err != nil {
		return err
	}
	if !b.readBack.Load() && len(data) > 0 {
		return b.putFirst(ctx, name, data)
	}
	return b.send(ctx, name, data)
}

// send uploads an object with a checksum that the server accepts.
func (b *bucket) send(ctx context.Context, name string, data []byte) error {
	return b.call(ctx, func(ctx context.Context) error {
		withMD5 := b.needsMD5.Load()
		err := b.put(ctx, name, data, withMD5)
		status := minio.ToErrorResponse(err).StatusCode
		rejected := status == http.StatusBadRequest || status == http.StatusNotImplemented
		if !withMD5 && rejected && b.classify(err) != temporary {
			err = b.put(ctx, name, data, true)
			b.needsMD5.Store(err == nil)
		}
		return err
	})
}

// put sends a plain body with its checksum in a header, because some servers store chunk signatures and trailers as
// content. CRC32C costs almost no CPU time, but only MD5 is understood everywhere.
func (b *bucket) put(ctx context.Context, name string, data []byte, withMD5 bool) error {
	options := minio.PutObjectOptions{DisableContentSha256: true}
	digest := ""
	if withMD5 {
		digest = contentMD5(data)
	} else {
		sum := binary.BigEndian.AppendUint32(nil, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
		options.UserMetadata = map[string]string{"X-Amz-Checksum-Crc32c": base64.StdEncoding.EncodeToString(sum)}
	}
	_, err := b.client.PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(data), int64(len(data)), digest, "", options)
	return err
}

func contentMD5(data []byte) string {
	sum := md5.Sum(data)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// tokenHeader has a random value that tells the result of a multipart upload from an older object with the same name.
const tokenHeader = "X-Amz-Meta-Upload"

// multipart is a multipart upload in progress.
type multipart struct{ key, id, token string }

func (b *bucket) Upload(ctx context.Context, name string, content io.Reader) error {
	if err := checkNames(name); err != nil {
		return err
	}
	part, err := readPart(content, nil, 1)
	if err != nil {
		return err
	}
	if len(part) < firstPartSize {
		return b.Put(ctx, name, part)
	}
	// An upload can be aborted only by its ID, so an interrupt must not lose the reply that has it.
	lasting, cancel := withGrace(ctx)
	defer cancel()
	m := multipart{key: b.prefix + name, token: rand.Text()}
	err = b.call(lasting, func(ctx context.Context) (err error) {
		m.id, err = b.client.NewMultipartUpload(ctx, b.name, m.key, minio.PutObjectOptions{UserMetadata: map[string]string{tokenHeader: m.token}})
		return err
	})
	if err != nil {
		return err
	}
	if err = b.sendParts(ctx, m, part, content); err == nil {
		return nil
	}
	if Cleanup(ctx, func(ctx context.Context) error { return b.abort(ctx, m) }) != nil {
		return fmt.Errorf("%w; the incomplete multipart upload of %s could not be aborted", err, name)
	}
	return err
}

func (b *bucket) abort(ctx context.Context, m multipart) error {
	return b.call(ctx, func(ctx context.Context) error {
		if err := b.client.AbortMultipartUpload(ctx, b.name, m.key, m.id); minio.ToErrorResponse(err).Code != minio.NoSuchUpload {
			return err
		}
		return nil
	})
}

// sendParts sends part and the rest of the content, and completes the upload.
func (b *bucket) sendParts(ctx context.Context, m multipart, part []byte, rest io.Reader) error {
	var sent []minio.CompletePart
	for number := 1; len(part) > 0; number++ {
		if number > maxParts {
			return ErrTooLarge
		}
		err := b.call(ctx, func(ctx context.Context) error {
			options := minio.PutObjectPartOptions{Md5Base64: contentMD5(part), DisableContentSha256: true}
			reply, err := b.client.PutObjectPart(ctx, b.name, m.key, m.id, number, bytes.NewReader(part), int64(len(part)), options)
			if err == nil {
				sent = append(sent, minio.CompletePart{PartNumber: number, ETag: reply.ETag})
			}
			return err
		})
		if err != nil {
			return err
		}
		if part, err = readPart(rest, part, number+1); err != nil {
			return err
		}
	}
	return b.call(ctx, func(ctx context.Context) error {
		_, err := b.client.CompleteMultipartUpload(ctx, b.name, m.key, m.id, sent, minio.PutObjectOptions{})
		if minio.ToErrorResponse(err).Code != minio.NoSuchUpload {
			return err
		}
		// An earlier attempt may have succeeded although its reply was lost.
		info, statErr := b.client.StatObject(ctx, b.name, m.key, minio.StatObjectOptions{})
		if info.Metadata.Get(tokenHeader) == m.token || b.classify(statErr) != permanent {
			return statErr
		}
		return err
	})
}

// readPart reads a part, reusing buffer. Unlike io.ReadFull, it tells the end of the content from a source that
// fails with io.ErrUnexpectedEOF.
func readPart(content io.Reader, buffer []byte, number int) ([]byte, error) {
	part := bytes.NewBuffer(buffer[:0])
	part.Grow(int(partSize(number)) + bytes.MinRead)
	_, err := part.ReadFrom(io.LimitReader(content, partSize(number)))
	return part.Bytes(), err
}
