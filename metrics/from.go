package metrics

import "github.com/prometheus/client_golang/prometheus"

// From includes items that are read from a T in a table that is read from an S, so that a
// component can describe its metrics without knowing the whole source. part is called once each
// time the items are printed.
func From[S, T any](part func(S) T, items ...Item[T]) Item[S] {
	return &nested[S, T]{part: part, layout: layout[T]{items: items}}
}

// If includes items only under a condition. Unlike [Figure.When] on each of them, it tests the condition once.
func If[S any](on func(S) bool, items ...Item[S]) Item[S] {
	return &nested[S, S]{when: on, part: func(src S) S { return src }, layout: layout[S]{items: items}}
}

type nested[S, T any] struct {
	when func(S) bool // nil: always
	part func(S) T
	layout[T]
}

func (n *nested[S, T]) isConstant() bool { return false }

func (n *nested[S, T]) register(b *book) {
	for _, item := range n.items {
		item.register(b)
	}
}

func (n *nested[S, T]) info(b []byte, src S) []byte {
	if n.when != nil && !n.when(src) {
		return b
	}
	return n.append(b, n.part(src))
}

func (n *nested[S, T]) collect(src S, descs descriptions, out chan<- prometheus.Metric) {
	if n.when != nil && !n.when(src) {
		return
	}
	part := n.part(src)
	for _, item := range n.items {
		item.collect(part, descs, out)
	}
}
