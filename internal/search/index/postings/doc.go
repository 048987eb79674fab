// Package postings encodes the documents that contain a term, with its frequencies and positions.
//
// A list is a sequence of blocks of 128 documents; the last block may be shorter. A block has two
// bytes with three bit widths, and then three bit-packed arrays: the gaps between documents, the
// frequencies minus one, and the gaps between the positions in each document. A list of several blocks
// ends with a skip table. That has each block's last document, offset and Impact.
//
// Lists exist only in memory and are written only by an Encoder, so a Cursor trusts them.
package postings
