package sweep

import (
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/testing/appgen"
)

// SampleKey is the key whose DUMP replaces the placeholder "payload".
const SampleKey = "key:0"

// NeedsPayload reports whether Requests uses its payload.
func (c *Case) NeedsPayload() bool { return slices.Contains(slices.Concat(c.commands...), "payload") }

// Requests encodes the first batches of a case, with that many requests in each.
func (c *Case) Requests(batches, pipeline int, payload string) [][]byte {
	e := encoder{dataSet: c.dataSet, width: max(c.width, 1), payload: payload, stride: 7919}
	out := make([][]byte, batches)
	for i := range out {
		for range pipeline {
			for _, words := range c.commands {
				e.command(words)
			}
			e.request++
		}
		out[i], e.out = e.out, make([]byte, 0, len(e.out)+len(e.out)/8)
	}
	return out
}

// Data encodes the commands that create the data of a case, and returns their number.
func (c *Case) Data() (requests []byte, n int) {
	e := encoder{dataSet: c.dataSet, stride: 1}
	e.seed++ // so that a request's score or new value differs from the stored one
	for _, template := range c.setup {
		words := strings.Fields(template)
		perKey := 1
		e.width = 1
		switch {
		case slices.ContainsFunc(words, isRepeated):
			e.width = min(c.size, 100)
			perKey = c.size / e.width
		case slices.ContainsFunc(words, namesElement):
			perKey = c.size
		}
		for e.request = range c.keys * perKey {
			e.command(words)
			n++
		}
	}
	return e.out, n
}

// encoder replaces the placeholders of commands.txt.
type encoder struct {
	dataSet
	width   int
	stride  int // between the elements that requests name; it has no divisor in common with any size
	payload string
	request int // the number of the request
	repeat  int // of the repeated word
	out     []byte
	word    []byte
}

func (e *encoder) command(words []string) {
	n := 0
	for _, word := range words {
		n += e.times(word) * (1 + strings.Count(word[1:], "+"))
	}
	e.header('*', n)
	for _, word := range words {
		parts := []string{word}
		if isRepeated(word) {
			parts = strings.Split(strings.TrimRight(word, "*"), "+")
		}
		for e.repeat = range e.times(word) {
			for _, part := range parts {
				e.word = e.argument(e.word[:0], part)
				e.header('$', len(e.word))
				e.out = append(append(e.out, e.word...), "\r\n"...)
			}
		}
		e.repeat = 0
	}
}

func (e *encoder) times(word string) int {
	if isRepeated(word) {
		return e.width
	}
	return 1
}

func (e *encoder) header(mark byte, n int) {
	e.out = append(strconv.AppendInt(append(e.out, mark), int64(n), 10), "\r\n"...)
}

// namesElement reports whether a placeholder stands for an element that exists.
func namesElement(word string) bool {
	return slices.Contains([]string{"field", "member", "value", "index", "id"}, word)
}

const (
	script  = "return {redis.call('GET', KEYS[1]), ARGV[1]}"
	library = "#!lua name=sweep\nredis.register_function{function_name='READ', flags={'no-writes'}, " +
		"callback=function(keys, args) return {redis.call('GET', keys[1]), args[1]} end}"
)

// argument appends the text of a placeholder. A word that does not start with a lower-case letter stands for itself.
func (e *encoder) argument(dst []byte, word string) []byte {
	serial := e.request*e.width + e.repeat
	nth := e.request/e.keys*e.width + e.repeat // among the arguments for this key
	element := nth * e.stride % e.size
	random := scramble(uint64(serial)<<20 ^ e.seed)
	switch word {
	case "key", "other", "dest":
		return number(dst, word+":", (e.request+e.repeat*max(e.keys/e.width, 1))%e.keys)
	case "newkey":
		return number(dst, "new:", serial)
	case "field":
		return number(dst, "field:", element)
	case "newfield":
		return number(dst, "field:", e.size+nth)
	case "member":
		return e.member(dst, element)
	case "newmember":
		return e.member(dst, e.size+nth)
	case "othermember":
		return e.member(dst, e.size/2+element)
	case "value":
		return e.value(dst, scramble(uint64(element)))
	case "newvalue":
		return e.value(dst, random)
	case "text":
		for i := range e.size {
			dst = e.value(dst, scramble(uint64(i)))
		}
		return dst
	case "score":
		if e.kind == float {
			return appendFloat(dst, random)
		}
		return number(dst, "", int(random%1e6))
	case "index":
		return number(dst, "", element)
	case "newindex":
		return number(dst, "", e.size+nth)
	case "bit":
		return number(dst, "", int(random%uint64(e.size*8)))
	case "id":
		return append(number(dst, "", 1_700_000_000_000+element*7), "-0"...)
	case "group":
		return number(dst, "group:", e.request)
	case "width":
		return number(dst, "", e.width)
	case "size":
		return number(dst, "", e.size)
	case "lon":
		return strconv.AppendFloat(dst, 13+float64(random>>32)/(1<<32), 'f', 6, 64)
	case "lat":
		return strconv.AppendFloat(dst, 52+float64(uint32(random))/(1<<32), 'f', 6, 64)
	case "vector":
		for i := range uint64(64) {
			dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(scramble(random+i)%2000)/1000-1))
		}
		return dst
	case "lexmin":
		return append(dst, "[1"...)
	case "lexmax":
		return append(dst, "(5"...)
	case "payload":
		return append(dst, e.payload...)
	case "script":
		return append(dst, script...)
	case "sha":
		sum := sha1.Sum([]byte(script))
		return hex.AppendEncode(dst, sum[:])
	case "library":
		return append(dst, library...)
	case "u8", "i16", "i32":
	case "user":
		return append(dst, "default"...)
	default:
		if 'a' <= word[0] && word[0] <= 'z' {
			panic(fmt.Sprintf("commands.txt: unknown placeholder %q", word))
		}
	}
	return append(dst, word...)
}

// member returns different members for different numbers, in no order.
func (e *encoder) member(dst []byte, n int) []byte {
	unique := (n + 1) * 618_033_989 % 999_999_937 // the modulus is prime
	random := scramble(uint64(n))
	switch e.kind {
	case integer:
		return number(dst, "", unique)
	case float:
		return strconv.AppendFloat(dst, float64(unique)/997, 'f', -1, 64)
	case long:
		return append(number(dst, "", unique), appgen.Letters(random, 64+int(random>>32%128))...)
	}
	return append(number(dst, "", unique), appgen.Letters(random, 2+int(random>>32%10))...)
}

func (e *encoder) value(dst []byte, random uint64) []byte {
	switch e.kind {
	case integer:
		return number(dst, "", int(random%1e9>>(random>>32%30)))
	case float:
		return appendFloat(dst, random)
	case long:
		return append(dst, appgen.Letters(random, 200+int(random>>32%801))...)
	}
	return append(dst, appgen.Letters(random, 8+int(random>>32%13))...)
}

// appendFloat appends a number below a million, as a program would print it.
func appendFloat(dst []byte, random uint64) []byte {
	return strconv.AppendFloat(dst, float64(random>>11)/(1<<53)*1e6, 'f', -1, 64)
}

func number(dst []byte, prefix string, n int) []byte {
	return strconv.AppendInt(append(dst, prefix...), int64(n), 10)
}

func scramble(n uint64) uint64 { return rand.NewPCG(n, n).Uint64() }
