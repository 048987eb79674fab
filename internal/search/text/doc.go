// Package text turns the values of TEXT and TAG fields into the words and tags that an index stores.
//
// The index, the query parser and the highlighter must agree on where a word ends, on its lower
// case, on stop words and on stems, so all of them use this package. Values need not be valid UTF-8:
// invalid bytes are kept as they are. cjk.go divides the words of Chinese, Japanese and Korean further.
package text
