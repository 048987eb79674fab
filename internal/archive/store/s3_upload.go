package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"errors"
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
	err := b.call(ctx, func(ctx context.Context) error {
		withMD5 := b.needsMD5.Load()
		err := b.put(ctx, name, data, withMD5)
		status := minio.ToErrorResponse(err).StatusCode
		if !withMD5 && (status == http.StatusBadRequest || status == http.StatusNotImplemented) {
			err = b.put(ctx, name, data, true)
			b.needsMD5.Store(err == nil)
		}
		return err
	})
	if err != nil || b.readBack.Load() || len(data) == 0 {
		return err
	}
	return b.compare(ctx, name, data)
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

// compare reads an upload back, so that a server that alters objects is noticed before a restore needs them.
func (b *bucket) compare(ctx context.Context, name string, data []byte) error {
	stored, err := b.Get(ctx, name, int64(len(data)))
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return fmt.Errorf("reading the first upload back: %w", err)
	}
	if !bytes.Equal(stored, data) {
		return errors.New("the store returns other bytes than were uploaded; check the server and any proxy before it")
	}
	b.readBack.Store(true)
	return nil
}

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
	lasting := context.WithoutCancel(ctx)
	key, id := b.prefix+name, ""
	err = b.call(lasting, func(ctx context.Context) (err error) {
		id, err = b.client.NewMultipartUpload(ctx, b.name, key, minio.PutObjectOptions{})
		return err
	})
	if err != nil {
		return err
	}
	if err = b.sendParts(ctx, key, id, part, content); err == nil {
		return nil
	}
	abortErr := b.call(lasting, func(ctx context.Context) error {
		if err := b.client.AbortMultipartUpload(ctx, b.name, key, id); minio.ToErrorResponse(err).Code != minio.NoSuchUpload {
			return err
		}
		return nil
	})
	if abortErr != nil {
		return fmt.Errorf("%w; the incomplete multipart upload of %s could not be aborted", err, name)
	}
	return err
}

// sendParts sends part and the rest of the content, and completes the upload.
func (b *bucket) sendParts(ctx context.Context, key, id string, part []byte, rest io.Reader) error {
	var sent []minio.CompletePart
	for number := 1; len(part) > 0; number++ {
		if number > maxParts {
			return ErrTooLarge
		}
		err := b.call(ctx, func(ctx context.Context) error {
			options := minio.PutObjectPartOptions{Md5Base64: contentMD5(part), DisableContentSha256: true}
			reply, err := b.client.PutObjectPart(ctx, b.name, key, id, number, bytes.NewReader(part), int64(len(part)), options)
			sent = append(sent, minio.CompletePart{PartNumber: number, ETag: reply.ETag})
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
		_, err := b.client.CompleteMultipartUpload(ctx, b.name, key, id, sent, minio.PutObjectOptions{})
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
