package metrics

import (
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"clusternode/internal/encoding/safetext"
)

// Family is a figure that exists once per something.
type Family[S any] struct {
	// Rows calls yield for each of them, in INFO's order.
	Rows   func(src S, yield func(*Row))
	Series []Series

	constant bool
}

// Constant is like [Figure.Constant], for all rows.
func (f *Family[S]) Constant() *Family[S] { f.constant = true; return f }

func (f *Family[S]) isConstant() bool { return f.constant }

// Row is one of a family: a line of INFO, "name:field=value,field=value", and
// one sample for each series whose field it has.
type Row struct {
	Name   string   // of the line; "": INFO does not show it
	Labels []string // values of the labels; nil: Prometheus does not show it
	Fields []Field
	// Spread is for series of kind Summary and Histogram; nil: there is none.
	Spread *Spread
}

// Field is a part of a row.
type Field struct {
	Name  string
	Value Value
}

// Spread is how measured values are distributed.
type Spread struct {
	Count     uint64
	Sum       float64
	Quantiles map[float64]float64 // by percentile, 0 to 100
	Buckets   map[float64]uint64  // how many were at most so much
}

func (f *Family[S]) register(b *book) {
	for i := range f.Series {
		b.series(&f.Series[i], "", Plain)
	}
}

// rowName replaces the characters that Redis replaces in the name of an INFO line.
var rowName = strings.NewReplacer("#", "_", ":", "_", "\r", "_", "\n", "_")

func (f *Family[S]) info(b []byte, src S) []byte {
	p := rowPrinters.Get().(*rowPrinter)
	p.b = b
	f.Rows(src, p.yield)
	b, p.b = p.b, nil
	rowPrinters.Put(p)
	return b
}

// rowPrinter appends rows to b. It is reused, because a closure for Rows would be allocated.
type rowPrinter struct {
	b     []byte
	yield func(*Row)
}

var rowPrinters = sync.Pool{New: func() any {
	p := new(rowPrinter)
	p.yield = p.print
	return p
}}

func (p *rowPrinter) print(r *Row) {
	name := r.Name
	if name == "" {
		return
	}
	if !plain(name) {
		name = safetext.Line(rowName.Replace(name))
	}
	b := append(p.b, name...)
	for i := range r.Fields {
		b = append(b, ":,"[min(i, 1)])
		b = append(b, r.Fields[i].Name...)
		b = append(b, '=')
		b = r.Fields[i].Value.appendField(b)
	}
	p.b = append(b, "\r\n"...)
}

func (f *Family[S]) collect(src S, descs descriptions, out chan<- prometheus.Metric) {
	if len(f.Series) == 0 {
		return
	}
	seen := map[string]bool{}
	f.Rows(src, func(r *Row) {
		if r.Labels == nil {
			return
		}
		// Invalid UTF-8 or a repeated label set would fail the whole scrape.
		row := *r
		row.Labels = make([]string, len(r.Labels))
		for i, label := range r.Labels {
			row.Labels[i] = safetext.Line(label)
		}
		id := strings.Join(row.Labels, "\n")
		if seen[id] {
			return
		}
		seen[id] = true
		for i := range f.Series {
			f.sample(&f.Series[i], descs[f.Series[i].Name], &row, out)
		}
	})
}

func (f *Family[S]) sample(s *Series, d *prometheus.Desc, r *Row, out chan<- prometheus.Metric) {
	switch p := r.Spread; {
	case s.Kind == Summary && p != nil && p.Quantiles != nil:
		out <- prometheus.MustNewConstSummary(d, p.Count, p.Sum, p.Quantiles, r.Labels...)
	case s.Kind == Histogram && p != nil && p.Buckets != nil:
		out <- prometheus.MustNewConstHistogram(d, p.Count, p.Sum, p.Buckets, r.Labels...)
	case s.Kind == Level || s.Kind == Count:
		for _, field := range r.Fields {
			if field.Name == s.Field {
				out <- s.sample(d, field.Value.Number(), r.Labels)
				return
			}
		}
	}
}
