package rdb

// PlainString returns the value of the key that Next returned, in place of Value, if that needs no work: it is a
// string that is neither compressed nor encoded as an integer, and all of it is buffered. The bytes are alive until
// the next Next. If ok is false, nothing was read.
func (r *FileReader) PlainString() (value []byte, ok bool) {
	if r.err != nil || !r.waiting || r.kind != kindString {
		return nil, false
	}
	buffered := Reader{b: r.in.b, at: r.in.at}
	n, isForm, err := buffered.lengthOrForm()
	if err != nil || isForm || n > uint64(buffered.Len()) {
		return nil, false
	}
	r.in.at, r.waiting = buffered.at+int(n), false
	return r.in.b[buffered.at:r.in.at:r.in.at], true
}
