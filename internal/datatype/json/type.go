package json

import (
	"math"
	"unicode/utf8"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
	"clusternode/object"
)

const typeName = "ReJSON-RL"

// Type is the JSON type.
var Type = &datatype.Type{
	Name: typeName, FlatName: "raw", TreesName: "raw",
	Trees: []*object.Shape{document.Shape},
	Formats: []datatype.Format{
		{Module: typeName, Version: 3, Read: readText, Write: writeText},
		{Module: typeName, Version: 4, Read: readCBOR},
		{Module: typeName, Version: 0, Read: readTree},
	},
	Rewrite: rewrite,
	Digest:  digest,

	Compressible: true,
}

// maxWhole is the size of the largest document whose text is built in one piece, and so can be compressed.
const maxWhole = 1 << 20

// writeText writes version 3, which is one string of JSON text.
func writeText(w datatype.Writer, v datatype.Value) {
	d := document.Read(v)
	if size := d.Size(); size <= maxWhole {
		w.Bytes(d.AppendJSON(make([]byte, 0, size+size/4+8), d.Root))
		return
	}
	n := 0
	if printPieces(d, func(text []byte) bool { n += len(text); return w.More() }) {
		w.Begin(n)
		printPieces(d, w.Piece)
	}
}

// printPieces passes the text of a document to f, and reports whether f always returned true.
func printPieces(d *document.Doc, f func(text []byte) bool) bool {
	p := document.Printer{Flush: f}
	return p.Value(d, d.Root) && f(p.Buf)
}

func readText(r datatype.Reader, b datatype.Body) error {
	text, err := r.Bytes()
	if err != nil {
		return err
	}
	return load(r, b, text)
}

func load(r datatype.Reader, b datatype.Body, text []byte) error {
	d := document.Doc{Budget: math.MaxInt64}
	v, _, err := d.Parse(text, nil)
	if err != nil {
		return r.Corrupt("invalid JSON: %v", err)
	}
	d.Root = d.Store(v)
	return d.Save(b)
}

// The nodes of version 0, which RedisJSON 1 writes.
const (
	nodeNull    = 0x01
	nodeString  = 0x02
	nodeFloat   = 0x04
	nodeInteger = 0x08
	nodeBoolean = 0x10
	nodeObject  = 0x20
	nodeArray   = 0x40
	nodeMember  = 0x80
)

// treeReader turns version 0 into JSON text. Each node is its type and then its content.
type treeReader struct {
	datatype.Reader
	document.Printer
}

func readTree(r datatype.Reader, b datatype.Body) error {
	t := treeReader{Reader: r}
	if err := t.node(0); err != nil {
		return err
	}
	return load(r, b, t.Buf)
}

func (t *treeReader) node(depth int) error {
	kind, err := t.Uint()
	if err != nil {
		return err
	}
	if kind == nodeObject || kind == nodeArray {
		return t.container(kind == nodeObject, depth+1)
	}
	v, err := t.scalar(kind)
	if err == nil {
		t.Value(nil, v)
	}
	return err
}

func (t *treeReader) scalar(kind uint64) (document.Value, error) {
	switch kind {
	case nodeNull:
		return document.Append(nil, document.Null, []byte("null")), nil
	case nodeString:
		s, err := t.Bytes()
		if err == nil && !utf8.Valid(s) {
			err = t.Corrupt("a JSON string is not valid UTF-8")
		}
		return document.Append(nil, document.String, s), err
	case nodeInteger:
		n, err := t.Int()
		return document.AppendInt(nil, n), err
	case nodeFloat:
		f, err := t.Double()
		if err != nil {
			return nil, err
		}
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return nil, t.Corrupt("a JSON number is not finite")
		}
		return document.AppendFloat(nil, f, 64), nil
	case nodeBoolean:
		s, err := t.Bytes()
		if string(s) == "1" {
			return document.True, err
		}
		if err == nil && string(s) != "0" {
			err = t.Corrupt("invalid JSON boolean")
		}
		return document.False, err
	}
	return nil, t.Corrupt("unknown JSON node type %d", kind)
}

func (t *treeReader) container(isObject bool, depth int) error {
	if depth > document.MaxDepth {
		return t.Corrupt("a JSON document has more than %d levels", document.MaxDepth)
	}
	brackets := "[]"
	if isObject {
		brackets = "{}"
	}
	t.Open(brackets[0])
	n, err := t.Count(1)
	for i := 0; i < n && err == nil; i++ {
		if t.Item(i); isObject {
			err = t.memberName()
		}
		if err == nil {
			err = t.node(depth)
		}
	}
	t.Close(brackets[1], n)
	return err
}

func (t *treeReader) memberName() error {
	kind, err := t.Uint()
	if err != nil {
		return err
	}
	if kind != nodeMember {
		return t.Corrupt("expected a JSON member, found node type %d", kind)
	}
	name, err := t.Bytes()
	t.Name(name)
	return err
}
