package suggest

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"clusternode/object"
)

// maxText is the most bytes that a suggestion has.
const maxText = 64 << 10

// A cell is: weight 4 | length of the name 4 | name | payload.
// A name is: the text in lower case | separator | the text.
const (
	headSize  = 8
	separator = 0xff // bytes.ToLower returns valid UTF-8, which never has it
)

var shape = object.NewShape(object.ShapeOptions{KeySize: 8, Name: cellName})

// suggestion is an entry of a dictionary.
type suggestion struct {
	text    []byte
	weight  float32
	payload []byte // empty if it has none
}

func validWeight(w float32) bool { return w >= -math.MaxFloat32 && w <= math.MaxFloat32 }

func nameOf(text []byte) []byte   { return slices.Concat(bytes.ToLower(text), []byte{separator}, text) }
func cellName(cell []byte) []byte { return cell[headSize:][:binary.LittleEndian.Uint32(cell[4:])] }

func treeKey(name []byte) object.TreeKey {
	var prefix [8]byte
	copy(prefix[:], name)
	return object.TreeKey{Hi: binary.BigEndian.Uint64(prefix[:])}
}

// dictionary is an open value. The suggestions that it returns are invalid after a change.
type dictionary struct{ object.Tree }

func open(sp *object.Space, body []byte) *dictionary {
	return &dictionary{object.OpenTree(sp, shape, body)}
}

// seek returns the position of the first cell that is not before a name, and whether it is equal.
func (d *dictionary) seek(name []byte) (object.Cursor, bool) { return d.Find(treeKey(name), name) }

// read returns a suggestion, and its text in lower case.
func (d *dictionary) read(at *object.Cursor) (s suggestion, lower []byte) {
	cell := d.Cell(at)
	name := cellName(cell)
	end := bytes.IndexByte(name, separator)
	weight := math.Float32frombits(binary.LittleEndian.Uint32(cell))
	return suggestion{name[end+1:], weight, cell[headSize+len(name):]}, name[:end]
}

// get returns the suggestion with a text, or else the zero value.
func (d *dictionary) get(text []byte) (s suggestion) {
	if at, found := d.seek(nameOf(text)); found {
		s, _ = d.read(&at)
	}
	return s
}

// put adds or replaces a suggestion.
func (d *dictionary) put(s suggestion) error {
	name := nameOf(s.text)
	var head [headSize]byte
	binary.LittleEndian.PutUint32(head[:], math.Float32bits(s.weight))
	binary.LittleEndian.PutUint32(head[4:], uint32(len(name)))
	cell := slices.Concat(head[:], name, s.payload)
	if at, found := d.seek(name); found {
		return d.Replace(&at, cell)
	}
	return d.Insert(treeKey(name), cell)
}

func (d *dictionary) all(yield func(suggestion) bool) {
	for at := d.At(0); at.Valid(); d.Next(&at) {
		if s, _ := d.read(&at); !yield(s) {
			return
		}
	}
}
