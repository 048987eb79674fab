package datasync

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
	"clusternode/resp"
)

// Values are read in pages. The first is small, because it is requested for several keys at once.
const (
	keysPerRequest    = 32
	firstPageElements = 64
	maxPageElements   = 1024
	firstPageBytes    = 32 << 10
	pageBytes         = 1 << 20
)

// pagedValue is a key that is being copied with the commands of its type.
type pagedValue struct {
	key, typ string
	expireAt int64 // for the target; 0 for none

	cursor   string // of SSCAN or HSCAN
	position int    // bytes or elements that were read
	count    int    // bytes or elements in the next page
	done     bool
}

// read returns the command for the next page, or nil if the type has no pages.
func (p *pagedValue) read() []string {
	first, last := strconv.Itoa(p.position), strconv.Itoa(p.position+p.count-1)
	switch p.typ {
	case "string":
		return []string{"GETRANGE", p.key, first, last}
	case "list":
		return []string{"LRANGE", p.key, first, last}
	case "zset":
		return []string{"ZRANGE", p.key, first, last, "WITHSCORES"}
	case "set":
		return []string{"SSCAN", p.key, p.cursor, "COUNT", strconv.Itoa(p.count)}
	case "hash":
		return []string{"HSCAN", p.key, p.cursor, "COUNT", strconv.Itoa(p.count)}
	}
	return nil
}

// nextCount returns the number of elements that makes a page about pageBytes long.
func nextCount(count int, bytes int64) int {
	return max(1, min(int(int64(count)*pageBytes/max(bytes, 1)), 4*count, maxPageElements))
}

// copyByType copies keys without DUMP where their types allow it. unfit has the reasons why their payloads are of no
// use, and is nil if they have not been tried.
func (k *copier) copyByType(keys []string, unfit map[string]error) error {
	for group := range slices.Chunk(keys, keysPerRequest) {
		values, err := k.readTypes(group)
		if err != nil {
			return err
		}
		pages, err := k.readFirstPages(values)
		if err != nil {
			return err
		}
		for i := range values {
			p := &values[i]
			k.key = append(k.key[:0], p.key...)
			switch {
			case p.done:
			case p.typ == "none":
				err = k.remove(p.key)
			case p.read() != nil:
				err = k.copyPages(p, pages[i])
			case k.source.Dump && unfit == nil:
				if err := k.dumpAll([]string{p.key}); err != nil {
					return err
				}
			default:
				err = k.copyWithoutPages(p, unfit[p.key])
			}
			if errors.Is(err, errChanged) { // If it has expired, nothing else would remove what was written so far.
				err = k.remove(p.key)
			}
			if err != nil {
				return keyError([]byte(p.key), err)
			}
		}
	}
	return nil
}

func (k *copier) readTypes(keys []string) ([]pagedValue, error) {
	for _, key := range keys {
		k.request("TYPE", key)
		k.requestExpiry(key)
	}
	if err := k.send(); err != nil {
		return nil, err
	}
	values := make([]pagedValue, len(keys))
	for i, key := range keys {
		typ, err := k.reply()
		if err != nil {
			return nil, keyError([]byte(key), err)
		}
		at, exists, err := k.readExpiry()
		if err != nil {
			return nil, keyError([]byte(key), err)
		}
		values[i] = pagedValue{key: key, typ: typ.Str, expireAt: at, cursor: "0", count: firstPageElements}
		if len(keys) == 1 { // It may be large.
			values[i].count = 1
		}
		if !exists {
			values[i].typ = "none"
		} else if typ.Str == "string" {
			values[i].count = firstPageBytes
		}
	}
	return values, nil
}

// readFirstPages marks the values as done that have changed since their types were read.
func (k *copier) readFirstPages(values []pagedValue) ([]resp.Value, error) {
	for i := range values {
		if command := values[i].read(); command != nil {
			k.request(command...)
		}
	}
	err := k.send()
	pages := make([]resp.Value, len(values))
	for i := 0; i < len(values) && err == nil; i++ {
		if values[i].read() == nil {
			continue
		}
		if pages[i], err = k.reply(); errors.Is(err, errChanged) {
			values[i].done, err = true, nil
		}
		err = keyError([]byte(values[i].key), err)
	}
	return pages, err
}

func (k *copier) copyPages(p *pagedValue, page resp.Value) error {
	err := k.remove(p.key)
	for err == nil {
		if err = k.writePage(p, page); err != nil || p.done {
			break
		}
		if err = k.pace(); err == nil {
			page, err = k.ask(p.read()...)
		}
	}
	if err != nil || p.expireAt == 0 {
		return err
	}
	return k.expire(p.expireAt)
}

// writePage adds a page to the value on the target, and advances p.
func (k *copier) writePage(p *pagedValue, page resp.Value) error {
	if p.typ == "string" {
		k.spend(0, int64(len(page.Str)))
		p.done, p.count = len(page.Str) < p.count, pageBytes
		p.position += len(page.Str)
		return k.write("append", page.Str)
	}
	if p.typ == "set" || p.typ == "hash" {
		if len(page.Elems) != 2 {
			return k.unexpected("the scan of a " + p.typ)
		}
		p.cursor, page = page.Elems[0].Str, page.Elems[1]
	}
	elements, width := client.ElementTexts(page), 1
	if p.typ == "zset" || p.typ == "hash" {
		width = 2
	}
	if len(elements)%width != 0 {
		return k.unexpected("the request for a page of a " + p.typ)
	}
	p.done = p.cursor == "0" && (p.typ == "set" || p.typ == "hash" || len(elements) < width*p.count)
	p.position += len(elements) / width
	p.count = nextCount(p.count, k.spendOn(elements))
	if len(elements) == 0 {
		return nil
	}
	switch p.typ {
	case "list":
		return k.write("rpush", elements...)
	case "set":
		return k.write("sadd", elements...)
	case "hash":
		return k.writeFields(p.key, elements)
	}
	for i := 0; i < len(elements); i += 2 {
		elements[i], elements[i+1] = elements[i+1], elements[i]
	}
	return k.write("zadd", elements...)
}

// spendOn counts the elements of a page for the throttle, and returns their size.
func (k *copier) spendOn(elements []string) (bytes int64) {
	const elementsPerKey = 16
	for _, e := range elements {
		bytes += int64(len(e))
	}
	k.spend(len(elements)/elementsPerKey, bytes)
	return bytes
}

// write sends a command for k.key.
func (k *copier) write(name string, args ...string) error {
	_, err := k.out.textCommand(name, k.key, 0, args...)
	return err
}

// writeFields writes fields and values of a hash, with the expiration times that the fields have now.
func (k *copier) writeFields(key string, pairs []string) error {
	if err := k.write("hset", pairs...); err != nil || !k.source.FieldTTLs {
		return err
	}
	read := []string{"HPEXPIRETIME", key, "FIELDS", strconv.Itoa(len(pairs) / 2)}
	for i := 0; i < len(pairs); i += 2 {
		read = append(read, pairs[i])
	}
	times, err := k.ask(read...)
	for i := 0; i < len(times.Elems) && 2*i < len(pairs) && err == nil; i++ {
		switch at := client.IntegerOf(times.Elems[i]); {
		case at == -2: // It has expired.
			err = k.write("hdel", pairs[2*i])
		case at < 0:
		case !k.target.has("hpexpireat"):
			err = errNoFieldTTLs
		default:
			if at, err = k.fieldExpiry(at); err == nil {
				err = k.write("hpexpireat", strconv.FormatInt(at, 10), "FIELDS", "1", pairs[2*i])
			}
		}
	}
	return err
}

// copyWithoutPages copies a value whose payload is of no use for the given reason, which is nil without DUMP.
func (k *copier) copyWithoutPages(p *pagedValue, unfit error) (err error) {
	switch {
	case p.typ == "stream":
		err = k.copyStream(p.key)
	case p.typ == jsonType && k.target.has("json.set"):
		err = k.copyDocument(p.key)
	case unfit != nil:
		return fmt.Errorf("%w (%v)", unsupportedType(safetext.Line(p.typ)), unfit)
	default:
		return fmt.Errorf("sync cannot copy values of type %s without DUMP: allow that command, or delete the key on the source", safetext.Line(p.typ))
	}
	if err != nil || p.expireAt == 0 {
		return err
	}
	return k.expire(p.expireAt)
}

func (k *copier) copyDocument(key string) error {
	text, err := k.ask("JSON.GET", key)
	if err == nil {
		err = k.remove(key)
	}
	if err != nil || text.Null {
		return err
	}
	k.spend(0, int64(len(text.Str)))
	return k.write("json.set", "$", text.Str)
}
