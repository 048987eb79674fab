package compare

import (
	"encoding/json"
	"strconv"
	"strings"

	"clusternode/resp"
)

const jsonType = "ReJSON-RL"

// readDocument reads a JSON key as text, for a server whose DUMP is refused or has an unknown format.
func (r *keyReader) readDocument() {
	r.withTTL(func() {
		if r.sum.typ != jsonType {
			r.sum.torn = true
			return
		}
		r.request(pageWeight, keepAll, []string{"JSON.GET", r.key}, func(v resp.Value, _ int) error {
			r.sum.torn = r.sum.torn || v.Null
			r.sum.unsupported = !v.Null && !addTokens(&r.sum.value, v.Str)
			return nil
		})
	})
}

// addTokens adds the tokens of a JSON text. Servers differ in their escapes and in how they print numbers.
func addTokens(sum *contentHash, text string) (valid bool) {
	if !json.Valid([]byte(text)) {
		return false
	}
	in := json.NewDecoder(strings.NewReader(text))
	in.UseNumber()
	for position := int64(0); ; position++ {
		token, err := in.Token()
		if err != nil {
			return true // The text is valid, so this is its end.
		}
		switch token := token.(type) {
		case json.Delim:
			sum.add(position, token.String())
		case string:
			sum.add(position, "string", token)
		case bool:
			sum.add(position, strconv.FormatBool(token))
		case json.Number:
			number := token.String()
			if _, err := token.Int64(); err != nil {
				f, _ := token.Float64() // infinite if it is out of range
				number = strconv.FormatFloat(f, 'f', -1, 64)
			}
			sum.add(position, "number", number)
		default:
			sum.add(position, "null")
		}
	}
}
