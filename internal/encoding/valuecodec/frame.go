package valuecodec

import (
	"encoding/binary"

	"github.com/klauspost/compress/zstd"
)

// A compressed value has one of three forms:
//
//   - If it is as long as the plain value, it is the plain value.
//   - If it starts with blocksFollow, the rest is the blocks of a zstd frame, each with its header.
//   - Otherwise, it is the content of a frame's only block, which has the type "compressed". This is the usual form.
//
// RFC 8878 describes frames and blocks.
const (
	// blocksFollow would announce a run of zero literals at the start of a block, which no encoder has a use for.
	blocksFollow = 0x01

	frameMagic = 0xFD2FB528
	// frameDescriptor announces a single segment, a dictionary ID and a content size of 4 bytes each, and no checksum.
	frameDescriptor = 2<<6 | 1<<5 | 3

	blockHeaderBytes = 3
	// lastCompressedBlock is the lowest 3 bits of a block header. The block's size is above them.
	lastCompressedBlock = 2<<1 | 1
)

// appendStripped appends the compressed form of plain to dst, given its zstd frame without a checksum.
func appendStripped(dst, frame, plain []byte) []byte {
	var header zstd.Header
	if err := header.Decode(frame); err != nil {
		return append(dst, plain...)
	}
	blocks := frame[header.HeaderSize:]
	if len(blocks) > blockHeaderBytes && blocks[0]&7 == lastCompressedBlock {
		content := blocks[blockHeaderBytes:]
		if content[0] != blocksFollow && len(content) < len(plain) {
			return append(dst, content...)
		}
	}
	if 1+len(blocks) < len(plain) {
		return append(append(dst, blocksFollow), blocks...)
	}
	return append(dst, plain...)
}

// appendFrame appends the zstd frame that appendStripped reduced to stripped, which is not empty.
func appendFrame(dst, stripped []byte, dictionaryID uint32, plainLen int) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, frameMagic)
	dst = append(dst, frameDescriptor)
	dst = binary.LittleEndian.AppendUint32(dst, dictionaryID)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(plainLen))
	if stripped[0] == blocksFollow {
		return append(dst, stripped[1:]...)
	}
	header := len(stripped)<<3 | lastCompressedBlock
	dst = append(dst, byte(header), byte(header>>8), byte(header>>16))
	return append(dst, stripped...)
}
