package store

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// bucket is a Store in S3-compatible storage.
type bucket struct {
	name      string
	prefix    string // empty, or ends with "/"
	pageSize  int    // of a listing
	client    *minio.Core
	transport *transport
	chain     *credentialChain
	notices   *notices // nil for a node

	readBack atomic.Bool            // an upload was read back unchanged
	unread   atomic.Pointer[upload] // the last upload that could not be read back
	needsMD5 atomic.Bool            // the server rejects the CRC32C header
}

func openS3(u *url.URL, at Location) (Streaming, error) {
	if s3utils.CheckValidBucketName(u.Host) != nil || strings.Contains(u.Host, ":") {
		return nil, errors.New("the URL needs a valid bucket name, as in s3://bucket/prefix; a server's address belongs in the endpoint")
	}
	if strings.HasSuffix(u.Host, "--x-s3") {
		return nil, errors.New("a directory bucket is not supported, because its listings are unsorted")
	}
	prefix := strings.Trim(u.Path, "/")
	if prefix != "" {
		prefix += "/"
	}
	if checkPrefix(prefix) != nil {
		return nil, errors.New(`the URL's prefix must not have control characters, or an empty, "." or ".." element`)
	}
	region := cmp.Or(at.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	if strings.Trim(strings.ToLower(region), "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
		return nil, errors.New("the region must be a name such as eu-west-1")
	}
	endpoint, err := parseEndpoint(cmp.Or(at.Endpoint, configuredEndpoint("S3"), amazonEndpoint(region)))
	if err != nil {
		return nil, err
	}
	b := &bucket{name: u.Host, prefix: prefix, pageSize: 1000, transport: newTransport()}
	b.chain = &credentialChain{region: region, transport: b.transport}
	b.client, err = minio.NewCore(endpoint.Host, &minio.Options{
		Creds: credentials.New(b.chain), Secure: endpoint.Scheme == "https", Region: region,
		Transport: b.transport, MaxRetries: 1, // one attempt; see retrier
	})
	if err != nil {
		return nil, errEndpoint
	}
	b.client.SetS3EnableDualstack(false) // as in the AWS SDKs; the private DNS of a VPC endpoint may lack those names
	return b, nil
}

var errEndpoint = errors.New("the endpoint must be http://host:port or https://host:port")

func parseEndpoint(text string) (*url.URL, error) {
	if !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://") {
		return nil, errEndpoint
	}
	u, err := parseURL("endpoint", text)
	if err == nil && strings.Trim(u.Path, "/") != "" {
		return nil, errEndpoint
	}
	return u, err
}

func configuredEndpoint(service string) string {
	return cmp.Or(os.Getenv("AWS_ENDPOINT_URL_"+service), os.Getenv("AWS_ENDPOINT_URL"))
}

func amazonEndpoint(region string) string {
	if strings.HasPrefix(region, "cn-") {
		return "https://s3." + region + ".amazonaws.com.cn"
	}
	return "https://s3.amazonaws.com" // the client replaces it with the endpoint of the bucket's region
}

func (b *bucket) Close() { b.transport.http.CloseIdleConnections() }

func (b *bucket) List(ctx context.Context, prefix, after string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		// SeaweedFS leaves objects out if the prefix ends inside an element, so the request names only the folder.
		folder, _ := path.Split(prefix)
		options := minio.ListObjectsOptions{Recursive: true}
		if start := justBefore(max(after, prefix)); start > folder {
			options.StartAfter = b.prefix + start
		}
		err := b.list(ctx, folder, options, func(o Object) bool {
			if !strings.HasPrefix(o.Name, prefix) {
				return o.Name < prefix
			}
			// Consoles create empty objects that end with "/" to stand for folders.
			return !validName(o.Name) || o.Name <= after || yield(o, nil)
		})
		if err != nil {
			yield(Object{}, err)
		}
	}
}

// justBefore returns a start for a listing that includes name. It avoids likely names of folders, whose objects
// SeaweedFS would skip.
func justBefore(name string) string {
	last, size := utf8.DecodeLastRuneInString(name)
	switch {
	case name == "" || last == '/':
		return name
	case last <= '!':
		return name[:len(name)-size]
	}
	return name[:len(name)-size] + "!"
}

func (b *bucket) Folders(ctx context.Context, prefix string) ([]string, error) {
	var folders []string
	err := b.list(ctx, prefix, minio.ListObjectsOptions{}, func(o Object) bool {
		if element, isFolder := strings.CutSuffix(o.Name[len(prefix):], "/"); isFolder && validName(element) {
			folders = append(folders, element)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(folders)
	return slices.Compact(folders), nil
}

// list visits the entries of all pages of a listing.
func (b *bucket) list(ctx context.Context, prefix string, options minio.ListObjectsOptions, visit func(Object) bool) error {
	if err := checkPrefix(prefix); err != nil {
		return err
	}
	options.Prefix = b.prefix + prefix
	options.FetchOwner = new(false)
	options.MaxKeys = b.pageSize
	r := retrier{bucket: b}
	for more := true; more; {
		err := r.call(ctx, func(ctx context.Context) (err error) {
			start := options.StartAfter
			more, err = b.listPage(ctx, &options, visit)
			if options.StartAfter != start {
				r.progressed()
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// listPage advances options.StartAfter to where the listing continues, even after an error. The client follows the
// continuation tokens of short pages. After a full page it must not: some versions of SeaweedFS then lose the rest, if
// the page ends with a folder or in a nested one.
func (b *bucket) listPage(ctx context.Context, options *minio.ListObjectsOptions, visit func(Object) bool) (more bool, err error) {
	start := options.StartAfter
	count := 0
	for entry := range b.client.ListObjectsIter(ctx, b.name, *options) {
		switch {
		case entry.Err != nil:
			return false, entry.Err
		case !strings.HasPrefix(entry.Key, options.Prefix):
			continue
		case entry.Key == start && count > 0 && options.Recursive:
			return false, errors.New("the store ignores the start-after parameter of a listing")
		case !visit(Object{Name: entry.Key[len(b.prefix):], Size: entry.Size, Modified: entry.LastModified}):
			return false, nil
		}
		count++
		// The client yields the folders of a page after its objects, so continuing after an object could skip some.
		isFolder := strings.HasSuffix(entry.Key[len(options.Prefix):], "/")
		if !options.Recursive && (!isFolder || entry.Key <= start) {
			continue
		}
		options.StartAfter = entry.Key
		if count >= options.MaxKeys {
			return true, nil
		}
	}
	return false, ctx.Err() // the client ends a canceled listing as if it were complete
}

// maxDeletions is how many names S3 accepts in one request.
const maxDeletions = 1000

func (b *bucket) Delete(ctx context.Context, names ...string) error {
	if err := checkNames(names...); err != nil {
		return err
	}
	r := retrier{bucket: b}
	for left := range slices.Chunk(names, maxDeletions) {
		err := r.call(ctx, func(ctx context.Context) (err error) {
			before := len(left)
			left, err = b.deleteBatch(ctx, left)
			if len(left) < before {
				r.progressed()
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// deleteBatch returns the names that may still exist. A reply with status 200 can list failures for some of them.
func (b *bucket) deleteBatch(ctx context.Context, names []string) (left []string, err error) {
	objects := make([]minio.ObjectInfo, len(names))
	for i, name := range names {
		objects[i].Key = b.prefix + name
	}
	results, err := b.client.RemoveObjectsWithIter(ctx, b.name, slices.Values(objects), minio.RemoveObjectsOptions{})
	if err != nil {
		return names, err
	}
	deleted := map[string]bool{}
	for result := range results {
		switch {
		case result.Err == nil, minio.ToErrorResponse(result.Err).Code == minio.NoSuchKey:
			deleted[result.ObjectName] = true
		case b.classify(result.Err) == permanent:
			return names, result.Err
		default:
			err = result.Err
		}
	}
	if err == nil {
		return nil, ctx.Err()
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return deleted[b.prefix+name] }), err
}
