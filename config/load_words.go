package config

import (
	"strings"

	"clusternode/resp"
)

// splitWords splits text at white space, and removes quotes.
func splitWords(text string) ([]string, error) {
	split, ok := resp.SplitWords([]byte(text), nil)
	if !ok {
		return nil, wording("Unbalanced quotes in configuration line")
	}
	words := make([]string, len(split))
	for i, w := range split {
		words[i] = string(w)
	}
	return words, nil
}

// splitList returns the elements of a list that was given as one word. As in Redis, that word is split like a line, so
// an argument of two literal quotes is an empty list. Unbalanced quotes are an error, where Redis drops the value.
//
// Releases up to 0.5.0 split it at each space, and read save "60 " as "60 0". A list that is valid in that way keeps
// its meaning. Addresses are the exception: any word passes for one here, and then prevents the start.
func (d *Directive) splitList(list string) ([]string, error) {
	words, err := splitWords(list)
	if strings.Trim(strings.TrimSpace(list), `"'`) == "" {
		words, err = []string{""}, nil
	}
	if _, hasAddresses := d.codec.(addressCodec); hasAddresses && err == nil {
		return words, nil
	}
	atSpaces := strings.Split(list, " ")
	if _, invalid := d.read(atSpaces, d.def); invalid == nil {
		return atSpaces, nil
	}
	return words, err
}
