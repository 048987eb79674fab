package rows

import (
	"bytes"
	"encoding/binary"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// A flat body is: length of the row's name 4 | name | string. It is empty while a value is created.
// Otherwise the body is the root of a tree whose cells are: name | root of the row's strings.
var (
	stringsShape = object.NewShape(object.ShapeOptions{})
	rowTrees     = []*object.Shape{stringsShape}
	rowsShape    = object.NewShape(object.ShapeOptions{KeySize: 4, Name: rowName, Nested: func([]byte) []*object.Shape { return rowTrees }})
)

func rowName(cell []byte) []byte { return cell[:len(cell)-object.RootSize] }

func rowStrings(sp *object.Space, cell []byte) object.Tree {
	return object.OpenTree(sp, stringsShape, cell[len(cell)-object.RootSize:])
}

func rowKey(sp *object.Space, name []byte) object.TreeKey {
	return object.TreeKey{Hi: uint64(sp.Hash(name))}
}

func splitFlat(body []byte) (name, s []byte) {
	end := 4 + binary.LittleEndian.Uint32(body)
	return body[4:end], body[end:]
}

// element is one string of a value.
type element struct {
	row, s    []byte
	index, of int // its position in the row, and the length of the row
}

// elements yields the strings of a value, row by row. The order of the rows depends on the process.
func elements(v datatype.Value) func(yield func(element) bool) {
	return func(yield func(element) bool) {
		if v.Enc == object.EncFlat {
			name, s := splitFlat(v.Body)
			yield(element{name, s, 0, 1})
			return
		}
		rows := object.OpenTree(v.Space, rowsShape, v.Body)
		for r := rows.At(0); r.Valid(); rows.Next(&r) {
			row := rowStrings(v.Space, rows.Cell(&r))
			for i, c := 0, row.At(0); c.Valid(); i++ {
				if !yield(element{rowName(rows.Cell(&r)), row.Cell(&c), i, row.Len()}) {
					return
				}
				row.Next(&c)
			}
		}
	}
}

func countRows(v datatype.Value) int {
	if v.Enc == object.EncFlat {
		return 1
	}
	rows := object.OpenTree(v.Space, rowsShape, v.Body)
	return rows.Len()
}

// push appends a string to a row, which it creates if needed.
func push(b datatype.Body, name, s []byte) error {
	if len(b.Value()) == 0 {
		body, err := b.Resize(4 + len(name) + len(s))
		if err == nil {
			_ = append(append(binary.LittleEndian.AppendUint32(body[:0], uint32(len(name))), name...), s...)
		}
		return err
	}
	rows, err := openRows(b)
	if err != nil {
		return err
	}
	return pushTo(b.Space(), &rows, name, s)
}

// openRows returns the tree of rows, and converts a flat value first.
func openRows(b datatype.Body) (object.Tree, error) {
	if b.Encoding() == object.EncFlat {
		root := make([]byte, object.RootSize)
		rows := object.OpenTree(b.Space(), rowsShape, root)
		name, s := splitFlat(bytes.Clone(b.Value()))
		err := pushTo(b.Space(), &rows, name, s)
		if err == nil {
			_, err = b.Resize(len(root))
		}
		if err != nil {
			rows.Clear()
			return rows, err
		}
		copy(b.Value(), root)
		b.SetEncoding(object.EncTrees)
	}
	return object.OpenTree(b.Space(), rowsShape, b.Value()), nil
}

func pushTo(sp *object.Space, rows *object.Tree, name, s []byte) error {
	if at, found := rows.Find(rowKey(sp, name), name); found {
		cell, err := rows.Own(&at)
		if err != nil {
			return err
		}
		row := rowStrings(sp, cell)
		end := row.At(row.Len())
		return row.InsertAt(&end, s)
	}
	cell := make([]byte, len(name)+object.RootSize)
	copy(cell, name)
	row := rowStrings(sp, cell)
	end := row.At(0)
	err := row.InsertAt(&end, s)
	if err == nil {
		err = rows.Insert(rowKey(sp, name), cell)
	}
	if err != nil {
		row.Clear()
	}
	return err
}

// setFirst replaces the first string of a row, and reports whether the row exists.
func setFirst(b datatype.Body, name, s []byte) (found bool, err error) {
	rows, err := openRows(b)
	if err != nil {
		return false, err
	}
	at, found := rows.Find(rowKey(b.Space(), name), name)
	if !found {
		return false, nil
	}
	cell, err := rows.Own(&at)
	if err != nil {
		return true, err
	}
	row := rowStrings(b.Space(), cell)
	first := row.At(0)
	return true, row.Replace(&first, s)
}

// remove deletes a row. It reports whether the row existed, and whether the value is now empty.
func remove(b datatype.Body, name []byte) (found, empty bool, err error) {
	rows, err := openRows(b)
	if err != nil {
		return false, false, err
	}
	at, found := rows.Find(rowKey(b.Space(), name), name)
	if found {
		err = rows.Remove(&at)
	}
	return found, rows.Len() == 0, err
}
