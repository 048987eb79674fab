package backup

import (
	"context"
	"fmt"
	"io"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// pieceReader reads the concatenation of pieces. While one is read, it decodes the next in the background.
type pieceReader struct {
	archive *Archive
	ctx     context.Context
	store   store.Store
	add     func(done, found int64)

	pieces []catalog.Piece
	next   chan decodedPiece // delivers pieces[0]; nil before the first Read
	decodedPiece
}

type decodedPiece struct {
	buf, unread []byte
	marks       []format.Mark
	err         error
}

func (a *Archive) newPieceReader(ctx context.Context, s store.Store, pieces []catalog.Piece, add func(done, found int64)) *pieceReader {
	return &pieceReader{archive: a, ctx: ctx, store: s, pieces: pieces, add: add}
}

func (r *pieceReader) Read(b []byte) (int, error) {
	for len(r.unread) == 0 && r.err == nil {
		if len(r.pieces) == 0 {
			return 0, io.EOF
		}
		if r.next == nil {
			r.next = make(chan decodedPiece, 1)
			go r.decode(r.pieces[0], nil)
		}
		spare := r.buf
		r.decodedPiece = <-r.next
		r.add(int64(len(r.unread)), 0)
		if r.pieces = r.pieces[1:]; len(r.pieces) > 0 && r.err == nil {
			go r.decode(r.pieces[0], spare)
		}
	}
	n := copy(b, r.unread)
	if r.unread = r.unread[n:]; len(r.unread)+len(r.pieces) == 0 {
		r.buf, r.unread = nil, nil // The replay needs the memory.
	}
	return n, r.err
}

func (r *pieceReader) decode(p catalog.Piece, buf []byte) {
	end := p.Skip + p.Length
	if size := min(end, format.PartSize); int64(cap(buf)) < size {
		buf = make([]byte, 0, size)
	}
	var d decodedPiece
	d.buf, d.marks, d.err = r.archive.contentAndMarks(r.ctx, r.store, buf[:0], p.Name, format.PartSize)
	if d.err == nil && end > int64(len(d.buf)) {
		d.err = &catalog.ObjectError{Name: p.Name, Err: fmt.Errorf("%w: its content is too short", format.ErrDamaged)}
	}
	if d.err == nil {
		d.unread = d.buf[p.Skip:end]
	}
	r.next <- d
}

// close waits for the background work.
func (r *pieceReader) close() {
	if r.next != nil && len(r.pieces) > 0 && r.err == nil {
		<-r.next
	}
}
