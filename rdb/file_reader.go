package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"clusternode/internal/datatype"
	"clusternode/internal/search/valkey"
	"clusternode/object"
)

// FileReader reads a file from its beginning to its end, in bounded memory: two
// windows, the string that is being read, and what Value makes.
type FileReader struct {
	in         Reader
	src        source
	dec        decoder
	began      bool
	modules    bool // data of modules are passed over
	summed     bool // there was a checksum, and it was right
	waiting    bool // for Value: the last item was a key
	unreadable bool // that value has an unsupported type
	kind       kind // of its value
	key        []byte
	next       Item // what has been said of the next key
	err        error
	copied     copied // reused for each payload
}

// NewFileReader reads from src, in large pieces.
func NewFileReader(src io.Reader) *FileReader { return newFileReader(src, windowSize) }

// newFileReader reads through windows of a size, which is at least 1 KiB.
func newFileReader(src io.Reader, window int) *FileReader {
	r := &FileReader{src: source{in: src, size: -1}}
	r.src.other = make([]byte, 0, window)
	r.in = Reader{b: make([]byte, 0, window), src: &r.src}
	r.dec = decoder{Reader: &r.in, passing: true}
	r.forget()
	return r
}

// SetSize says how many bytes the file has in all, before the first Next.
// Lengths and counts are then checked against what is left.
func (r *FileReader) SetSize(n int64) { r.src.size = n }

// SetChecksum says whether the checksum is looked at, before the first Next. It
// is by default.
func (r *FileReader) SetChecksum(on bool) { r.src.noSum = !on }

// PassModules makes data of modules items, in place of the ModuleError that
// they are for one who has to load them. It does the same for UnsupportedError and
// ErrSlotImport.
func (r *FileReader) PassModules() { r.modules = true }

// Summed reports, after io.EOF, whether the file had a checksum that was looked
// at.
func (r *FileReader) Summed() bool { return r.summed }

// Form is the byte that stands for the form of the last key's value, and its
// name in redis-check-rdb.
func (r *FileReader) Form() (byte, string) {
	if t, _ := datatype.ByCode(byte(r.kind)); t != nil {
		return byte(r.kind), t.Name
	}
	if r.kind == kindArray {
		return byte(r.kind), "array"
	}
	if r.in.isTemplated(r.kind) {
		return byte(r.kind), "hash-template"
	}
	if what, _ := r.in.newerEncoding(r.kind); what != "" {
		return byte(r.kind), what
	}
	return byte(r.kind), formNames[r.kind]
}

// Version is that of the file, known after the first Next.
func (r *FileReader) Version() int { return r.in.version }

// Offset is how many bytes have been taken.
func (r *FileReader) Offset() int64 { return r.in.offset() }

// Buffered is what was read from the source and does not belong to the file,
// once Next has returned io.EOF.
func (r *FileReader) Buffered() []byte { return r.in.b[r.in.at:] }

// ItemKind is what an item is.
type ItemKind uint8

// The kinds of items.
const (
	ItemAux        ItemKind = iota + 1 // a fact about the file
	ItemDB                             // the database of what follows
	ItemResize                         // how much is in it
	ItemKey                            // a key; its value is read by Value
	ItemFunction                       // a library of functions
	ItemSlot                           // how much is in a slot that follows
	ItemModuleAux                      // data of a module; unless it is Empty or IsSearchRecord, only after PassModules
	ItemSlotImport                     // some keys are incomplete copies from another node, only after PassModules
)

// Item is a part of a file. Its slices are alive until the next Next.
type Item struct {
	Kind ItemKind
	// Name is that of a fact or of a module, or the key.
	Name []byte
	// Text is the value of a fact, or the code of a library. For the AUX record of valkey-search, it has the
	// definitions of the indexes in an internal form.
	Text []byte
	DB   int // of ItemDB and ItemKey
	Slot int
	// Keys and Expires are what somebody says: no measure for memory.
	Keys, Expires uint64
	// ExpireAt is when a key expires, unix milliseconds, if HasExpire. That may
	// have been.
	ExpireAt  int64
	HasExpire bool
	Idle      int64       // seconds since the key was used; -1: not said
	Freq      int         // how often, 0 to 255; -1: not said
	Type      object.Type // of the key's value
	Module    bool        // it is an unsupported value of a module or an array, only after PassModules: Value has none
	// Unsupported names the key and its type if Module is set.
	Unsupported *UnsupportedError
	// Metadata reports that modules had attached data to the key. It was skipped.
	Metadata bool
	// Empty reports that an ItemModuleAux holds no data.
	Empty bool
	// MayLink reports that the value has a type that can name other keys, as a time series does.
	MayLink bool
}

// forget prepares for what is said of another key.
func (r *FileReader) forget() { r.next = Item{DB: r.next.DB, Idle: -1, Freq: -1} }

// Next is the next item. It returns io.EOF at the end of the file, when its
// checksum is right. An error comes again with each further call. A key whose
// value was not asked for is passed over.
func (r *FileReader) Next() (Item, error) {
	if r.err != nil {
		return Item{}, r.err
	}
	it, err := r.item()
	r.err = err
	return it, err
}

func (r *FileReader) item() (Item, error) {
	if !r.began {
		if err := r.begin(); err != nil {
			return Item{}, err
		}
		r.began = true
	}
	if err := r.Pass(); err != nil {
		return Item{}, err
	}
	for {
		op, err := r.in.byte()
		if err != nil {
			return Item{}, err
		}
		if op == opTemplate && r.in.isRedisSince(versionTemplates) {
			if err := r.in.template(); err != nil {
				return Item{}, err
			}
			continue
		}
		skipped, err := r.in.enterpriseOpcode(op)
		if err != nil {
			return Item{}, err
		}
		if skipped {
			continue
		}
		if op < opKeyMetadata || op == opKeyMetadata && r.in.version < versionKeyMetadata {
			return r.keyItem(kind(op))
		}
		if op == opEnd {
			return Item{}, r.end()
		}
		it, err := r.opcode(op)
		if err != nil || it.Kind != 0 {
			return it, err
		}
	}
}

// Pass passes over the value of the key that Next returned, as the next Next
// would.
func (r *FileReader) Pass() error {
	if r.waiting {
		r.waiting = false
		r.err = r.in.skipValue(r.kind)
	}
	return r.err
}

// begin reads the signature.
func (r *FileReader) begin() error {
	b, err := r.in.bytes(signatureSize)
	if err != nil {
		return err
	}
	text := string(b)
	if strings.HasPrefix(text, gzipSignature) {
		return gzipError{}
	}
	digits, isValkey := strings.CutPrefix(text, signatureValkey)
	if !isValkey {
		var ok bool
		if digits, ok = strings.CutPrefix(text, signature); !ok {
			return ErrNoFile
		}
	}
	version, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return ErrNoFile
	}
	r.in.version = int(version)
	if version < 1 || !Readable(int(version)) || isValkey != (version >= versionValkey) {
		return &VersionError{int(version)}
	}
	return nil
}

// keyItem reads a key. Its value follows.
func (r *FileReader) keyItem(k kind) (Item, error) {
	if what, canSkip := r.in.newerEncoding(k); what != "" {
		return r.newerItem(k, what, canSkip)
	}
	t, ok := typeOf(k)
	if r.in.isTemplated(k) {
		t, ok = object.TypeHash, true
	}
	if !ok && !r.in.isUnsupported(k) {
		if registered, _, _ := r.in.registered(k); registered == nil { // only a module's kind can fail
			r.in.at--
			return Item{}, r.in.corrupt("unknown value type %d", k)
		}
	}
	r.kind = k
	name, err := r.in.string()
	if err != nil {
		return Item{}, err
	}
	r.key = append(r.key[:0], name...)
	it := r.next
	it.Kind, it.Name, it.Type, it.Module = ItemKey, r.key, t, !ok
	r.forget()
	r.unreadable = false
	if it.Module {
		switch registered, _, err := r.in.registered(k); {
		case err != nil:
			return it, err
		case registered != nil:
			it.Type, it.Module, r.waiting = object.TypeRegistered, false, true
			it.MayLink = registered.Links != nil
			return it, nil
		}
		r.unreadable = true
		if it.Unsupported, err = r.in.unsupported(k); err != nil {
			return it, err
		}
		it.Unsupported.Key = string(r.key)
		if k == kindModuleOld || !r.modules {
			return it, it.Unsupported
		}
	}
	r.waiting = true
	return it, nil
}

// Value reads the value of the key that Next returned, once. What is small
// becomes a packed value, what is above the limits trees in sp; after an error
// nothing of it is left. The value's bytes are alive until the next Next. After
// ErrEmpty reading can go on.
func (r *FileReader) Value(sp *object.Space, lim *Limits) (Value, error) {
	r.dec.sp, r.dec.open, r.dec.lim = sp, nil, lim
	return r.value()
}

// ValueIn is Value for one who only makes the space ready, or locks it, if
// something is put into it. A value that is a string or packed as it lies in the
// file does not ask for it; any other may ask several times.
func (r *FileReader) ValueIn(space func() *object.Space, lim *Limits) (Value, error) {
	r.dec.sp, r.dec.open, r.dec.lim = nil, space, lim
	return r.value()
}

var errNoValue = errors.New("rdb: no current key to read a value for")

func (r *FileReader) value() (Value, error) {
	if r.err != nil {
		return Value{}, r.err
	}
	if !r.waiting || r.unreadable {
		return Value{}, errNoValue
	}
	r.waiting = false
	v, err := r.dec.value(r.kind)
	if !errors.Is(err, ErrEmpty) {
		r.err = err
	}
	return v, err
}

// opcode reads what belongs to an opcode. What is said of the next key is no
// item of its own.
func (r *FileReader) opcode(op byte) (it Item, err error) {
	switch op {
	case opExpire:
		var b []byte
		if b, err = r.in.bytes(4); err == nil {
			r.expire(1000 * int64(int32(binary.LittleEndian.Uint32(b))))
		}
	case opExpireMS:
		var at uint64
		if at, err = r.in.uint64(); err == nil {
			r.expire(int64(at))
		}
	case opIdle:
		var n uint64
		n, err = r.in.number()
		r.next.Idle = int64(min(n, 1<<62))
	case opFreq:
		var n byte
		n, err = r.in.byte()
		r.next.Freq = int(n)
	case opDB:
		it, err = r.database()
	case opResize:
		it.Kind = ItemResize
		if it.Keys, err = r.in.number(); err == nil {
			it.Expires, err = r.in.number()
		}
	case opKeyMetadata:
		if r.in.version >= versionValkey {
			return r.slotImport()
		}
		r.next.Metadata, err = true, r.in.skipKeyMetadata()
	case opSlot:
		it, err = r.slot()
	case opAux:
		it, err = r.aux()
	case opFunction:
		it.Kind = ItemFunction
		it.Text, err = r.in.string()
	case opFunctionRC:
		err = r.in.corrupt("Pre-release function format not supported.")
	case opModuleAux:
		it, err = r.moduleAux()
	}
	return it, err
}

// expire notes when the next key expires; -1 is never, as servers take it.
func (r *FileReader) expire(at int64) {
	r.next.ExpireAt, r.next.HasExpire = at, at != -1
}

// maxDB is the highest number of a database that a server can have.
const maxDB = 1<<31 - 1

func (r *FileReader) database() (Item, error) {
	n, err := r.in.number()
	if err == nil && n > maxDB {
		err = r.in.corrupt("database %d", n)
	}
	if err != nil {
		return Item{}, err
	}
	r.next.DB = int(n)
	return Item{Kind: ItemDB, DB: int(n)}, nil
}

// slotCount is how many slots there are.
const slotCount = 16384

func (r *FileReader) slot() (Item, error) {
	n, err := r.in.number()
	if err == nil && n >= slotCount {
		err = r.in.corrupt("slot %d", n)
	}
	it := Item{Kind: ItemSlot, Slot: int(n)}
	if err == nil {
		it.Keys, err = r.in.number()
	}
	if err == nil {
		it.Expires, err = r.in.number()
	}
	return it, err
}

func (r *FileReader) aux() (Item, error) {
	name, err := r.in.string()
	if err != nil {
		return Item{}, err
	}
	r.key = append(r.key[:0], name...)
	text, err := r.in.string()
	return Item{Kind: ItemAux, Name: r.key, Text: text}, err
}

// moduleAux skips a record of a module. It refuses one that has data, unless that is about search indexes or
// PassModules was called.
func (r *FileReader) moduleAux() (Item, error) {
	id, err := r.in.number()
	if err != nil {
		return Item{}, err
	}
	if moduleName(id) == valkey.RecordName {
		text, empty, err := r.in.valkeySearchRecord(moduleVersion(id))
		return Item{Kind: ItemModuleAux, Name: []byte(valkey.RecordName), Text: text, Empty: empty}, err
	}
	empty, err := r.in.skipModuleAux()
	if err == nil && !empty && !r.modules && !IsSearchRecord(moduleName(id)) {
		return Item{}, &ModuleError{Name: moduleName(id), Aux: true}
	}
	return Item{Kind: ItemModuleAux, Name: []byte(moduleName(id)), Empty: empty}, err
}

// end reads the checksum. It returns io.EOF if that is right or there is none.
func (r *FileReader) end() error {
	if r.in.version < versionSum {
		return io.EOF
	}
	r.in.note()
	want, err := r.in.uint64()
	switch {
	case err != nil:
		return err
	case want == 0 || r.src.noSum:
		return io.EOF
	case want == r.src.sum:
		r.summed = true
		return io.EOF
	}
	return fmt.Errorf("%w: expected %x, got %x", ErrChecksum, want, r.src.sum)
}
