package metrics

import "github.com/prometheus/client_golang/prometheus"

// From includes items that are read from a T in a table that is read from an S, so that a
// component can describe its metrics without knowing the whole source. part is called once each
// time the items are printed.
func From[S, T any](part func(S) T, items ...Item[T]) Item[S] { return &nested[S, T]{part, items} }

type nested[S, T any] struct {
	part  func(S) T
	items []Item[T]
}

func (n *nested[S, T]) register(b *book) {
	for _, item := range n.items {
		item.register(b)
	}
}

func (n *nested[S, T]) info(b []byte, src S) []byte {
	return appendItems(b, n.items, n.part(src))
}

func (n *nested[S, T]) collect(src S, out chan<- prometheus.Metric) {
	part := n.part(src)
	for _, item := range n.items {
		item.collect(part, out)
	}
}
