package backup

import (
	"bufio"
	"encoding/binary"
	"io"

	"clusternode/internal/admin/scratch"
)

// journalPage is the number of keys that are looked up together.
const journalPage = 1000

// importedKey is a record of an importJournal.
type importedKey struct {
	name     string
	expireAt int64 // in Unix milliseconds of this machine; 0 without a TTL
}

// importJournal keeps the names of one database's imported keys in a temporary file.
type importJournal struct {
	file   *scratch.File
	buffer *bufio.Writer
}

func newImportJournal(files *scratch.FS) *importJournal {
	file := files.Unnamed()
	return &importJournal{file, bufio.NewWriter(file)}
}

func (j *importJournal) add(k importedKey) error {
	record := binary.BigEndian.AppendUint64(j.buffer.AvailableBuffer(), uint64(k.expireAt))
	record = binary.BigEndian.AppendUint32(record, uint32(len(k.name)))
	_, err := j.buffer.Write(append(record, k.name...))
	return err
}

func readImportedKey(in io.Reader) (importedKey, error) {
	var header [8 + 4]byte
	if _, err := io.ReadFull(in, header[:]); err != nil {
		return importedKey{}, err
	}
	name := make([]byte, binary.BigEndian.Uint32(header[8:]))
	_, err := io.ReadFull(in, name)
	return importedKey{string(name), int64(binary.BigEndian.Uint64(header[:]))}, err
}

// read passes pages of journalPage keys to use, oldest first.
func (j *importJournal) read(use func([]importedKey) error) (err error) {
	if err := j.buffer.Flush(); err != nil {
		return err
	}
	in := bufio.NewReader(io.NewSectionReader(j.file, 0, j.file.Size()))
	for {
		page := make([]importedKey, journalPage)
		for i := range page {
			if page[i], err = readImportedKey(in); err == io.EOF {
				return use(page[:i])
			} else if err != nil {
				return err
			}
		}
		if err := use(page); err != nil {
			return err
		}
	}
}
