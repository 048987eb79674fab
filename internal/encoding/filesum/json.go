package filesum

import "slices"

const jsonLabel = `,"checksum":"`

// AddToJSON returns a JSON object, which must not be empty, with a checksum field and a final newline.
func AddToJSON(object []byte) []byte {
	return Fill(slices.Concat(object[:len(object)-1], []byte(jsonLabel+Blank+"\"}\n")), jsonLabel)
}

// RepairJSON verifies a result of AddToJSON, and corrects a flipped bit. It accepts a text without a checksum.
func RepairJSON(text []byte) ([]byte, error) {
	r := Verify(text, jsonLabel)
	if r.Original != nil {
		return r.Original, nil
	}
	return text, r.Err()
}
