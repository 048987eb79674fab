package document

import "encoding/binary"

// Store returns a value from Parse in the form that a document holds. The document may refer to v until Commit.
func (d *Doc) Store(v Value) Value {
	if len(v) <= inlineMax || v.tag() == String {
		return d.fit(v)
	}
	content := v.Content()
	var stored []byte // the content before done, if it has a large value
	done := 0
	for at := 0; at < len(content); {
		if v.tag() == Object {
			at = skip(content, at, 1)
		}
		end := skip(content, at, 1)
		if end-at > inlineMax {
			stored = append(append(stored, content[done:at]...), d.Store(content[at:end])...)
			done = end
		}
		at = end
	}
	if done > 0 {
		v = d.pack(v.tag(), stored, content[done:], nil)
	}
	return d.fit(v)
}

// fit pages an inline value if it is too long. The values in it are stored already.
func (d *Doc) fit(v Value) Value {
	if len(v) <= inlineMax {
		return v
	}
	content := d.scan(v.Content())
	switch v.tag() {
	case Array:
		return d.arrayOf(d.writeLeaves(d.reserve(1), content, countValues(content)), 0)
	case Object:
		return d.pageObject(content)
	default: // a string, whose reference is: String | page ID 8
		id := d.reserve(1)
		d.setPage(id, content)
		return d.pack(paged, []byte{byte(String)}, binary.LittleEndian.AppendUint64(d.alloc(8), id), nil)
	}
}

func stringPage(v Value) uint64 { return binary.LittleEndian.Uint64(v.Content()[1:]) }

// Text returns the bytes of a string.
func (d *Doc) Text(v Value) []byte {
	if v.isPaged() {
		return d.page(stringPage(v))
	}
	return v.Content()
}

// Len is the number of bytes of a string, elements of an array, or members of an object.
func (d *Doc) Len(v Value) int {
	switch k := v.Kind(); {
	case k == String:
		return len(d.Text(v))
	case k == Array && v.isPaged():
		root, _ := openArray(v)
		return root.count
	case k == Array:
		return countValues(d.scan(v.Content()))
	case v.isPaged():
		return int(openTable(v).count)
	default:
		return countValues(d.scan(v.Content())) / 2
	}
}

// AppendText returns a string with a suffix, and frees the old one.
func (d *Doc) AppendText(v Value, suffix []byte) Value {
	longer := d.pack(String, d.Text(v), suffix, nil)
	d.Free(v)
	return d.fit(longer)
}

// eachPage calls f with the IDs of the pages of a value and of the values in it. It has read a page before that.
func (d *Doc) eachPage(v Value, f func(id uint64)) {
	k := v.Kind()
	switch k {
	case Array:
		d.EachElement(v, 0, func(e Value) bool { d.eachPage(e, f); return true })
	case Object:
		d.EachMember(v, func(_ []byte, m Value) bool { d.eachPage(m, f); return true })
	}
	switch {
	case !v.isPaged():
	case k == Array:
		root, height := openArray(v)
		d.eachArrayPage(root, height, f)
	case k == Object:
		t := openTable(v)
		t.eachPage(f)
	default:
		f(stringPage(v))
	}
}

func (d *Doc) deletePage(id uint64) { d.setPage(id, nil) }

// Free deletes the pages of a value that leaves the document. The value may be nil.
func (d *Doc) Free(v Value) {
	if v != nil && d.usesTree() {
		d.eachPage(v, d.deletePage)
	}
}

// Bytes is the length of a value with all its pages.
func (d *Doc) Bytes(v Value) int {
	n := len(v)
	d.eachPage(v, func(id uint64) { n += len(d.page(id)) })
	return n
}

// RemoveRange returns an array without n elements from index i on, and frees them.
func (d *Doc) RemoveRange(array Value, i, n int) Value {
	if n == 0 {
		return array
	}
	left := n
	d.EachElement(array, i, func(v Value) bool {
		d.Free(v)
		left--
		return left > 0
	})
	return d.Splice(array, i, n, nil)
}

// Merge returns target, which may be nil, with an RFC 7396 merge patch from Parse applied. It frees what it replaces.
func (d *Doc) Merge(target, patch Value) Value {
	if patch.tag() != Object {
		d.Free(target)
		return d.Store(patch)
	}
	if target == nil || target.Kind() != Object {
		d.Free(target)
		return d.Store(d.withoutNulls(patch))
	}
	eachMember(patch.Content(), func(name []byte, v Value) bool {
		target = d.EditMember(target, name, func(old Value) Value {
			if v.tag() == Null {
				d.Free(old)
				return nil
			}
			return d.Merge(old, v)
		})
		return true
	})
	return target
}

func (d *Doc) withoutNulls(patch Value) Value {
	if patch.tag() != Object {
		return patch
	}
	members := d.alloc(len(patch))
	eachMember(patch.Content(), func(name []byte, v Value) bool {
		if v.tag() != Null {
			members = append(Append(members, String, name), d.withoutNulls(v)...)
		}
		return true
	})
	return d.pack(Object, members, nil, nil)
}

// Equal compares two values, of which a must be stored. The order of members does not matter. If strict is
// set, an integer never equals a float.
func (d *Doc) Equal(a, b Value, strict bool) bool {
	d.Spend(1)
	switch k := a.Kind(); {
	case a.IsNumber() && b.IsNumber() && !strict:
		return CompareNumbers(a, b) == 0
	case k != b.Kind():
		return false
	case k == Array:
		i := -1
		return d.Len(a) == d.Len(b) && d.EachElement(b, 0, func(want Value) bool {
			i++
			v, _ := d.Element(a, i)
			return d.Equal(v, want, strict)
		})
	case k == Object:
		return d.Len(a) == d.Len(b) && d.EachMember(b, func(name []byte, want Value) bool {
			v := d.Member(a, name)
			return v != nil && d.Equal(v, want, strict)
		})
	default:
		x, y := d.Text(a), d.Text(b)
		return len(x) == len(y) && string(d.scan(x)) == string(y)
	}
}

// Location is the position of a value in a document. Nil is the root.
type Location struct {
	Parent *Location
	Name   []byte // of a member
	Index  int    // of an element, or -1 for a member
	Depth  int    // the number of containers around the value
}

// At returns the value at a location, or nil.
func (d *Doc) At(at *Location) (v Value) {
	if at == nil {
		return d.Root
	}
	switch parent := d.At(at.Parent); {
	case parent == nil:
	case at.Index < 0 && parent.Kind() == Object:
		v = d.Member(parent, at.Name)
	case at.Index >= 0 && parent.Kind() == Array:
		v, _ = d.Element(parent, at.Index)
	}
	return v
}

// Edit replaces the value at a location by the stored value that f returns for it. Nil stands for no value. The
// parent of the location must exist, and so must an element. It does not free the old value.
func (d *Doc) Edit(at *Location, f func(old Value) Value) {
	var buf [8]*Location
	path := buf[:0]
	for ; at != nil; at = at.Parent {
		path = append(path, at)
	}
	d.Root = d.edit(d.Root, path, f)
}

// Replace is Edit for a value that was found since the last change. If it lies in Root and keeps its
// length, the location is not looked up again.
func (d *Doc) Replace(at *Location, old, v Value) {
	start := cap(d.Root) - cap(old) // the offset of old, if it is a slice of Root
	if old != nil && len(v) == len(old) && start >= 0 && start < len(d.Root) && &d.Root[start] == &old[0] {
		d.Root = d.concat(d.Root[:start], v, d.Root[start+len(v):])
		return
	}
	d.Edit(at, func(Value) Value { return v })
}

// edit follows a path from its last step to its first.
func (d *Doc) edit(v Value, path []*Location, f func(Value) Value) Value {
	if len(path) == 0 {
		return f(v)
	}
	step, rest := path[len(path)-1], path[:len(path)-1]
	if step.Index < 0 {
		return d.EditMember(v, step.Name, func(old Value) Value { return d.edit(old, rest, f) })
	}
	old, _ := d.Element(v, step.Index)
	if edited := d.edit(old, rest, f); string(edited) != string(old) {
		return d.Splice(v, step.Index, 1, edited)
	}
	return v
}
