package series

import (
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/timeseries/chunk"
)

func save(w datatype.Writer, v datatype.Value) {
	s := View(v)
	if !w.Bytes(w.Key()) || !s.saveSettings(w) || !s.saveLabels(w) || !s.saveRules(w) {
		return
	}
	w.Uint(uint64(s.ChunkCount()))
	var data []byte
	for i := range s.ChunkCount() {
		c := s.chunk(i)
		saveHead(w, &c.Head)
		if data = c.AppendBytes(data[:0]); !w.Bytes(data) {
			return
		}
	}
}

func saveUints(w datatype.Writer, fields ...uint64) {
	for _, n := range fields {
		w.Uint(n)
	}
}

func (s *Settings) encoding() uint64 {
	if s.Uncompressed {
		return flagUncompressed
	}
	return flagCompressed
}

func (s Series) saveSettings(w datatype.Writer) (more bool) {
	o := s.Settings()
	last, _ := s.Last()
	saveUints(w, uint64(o.Retention), uint64(o.ChunkSize), o.encoding(), uint64(last.Time))
	w.Double(last.Value)
	saveUints(w, uint64(s.Len()), uint64(o.Policy))
	if source, ok := s.Source(); ok {
		w.Uint(1)
		if !w.Bytes(source) {
			return false
		}
	} else {
		w.Uint(0)
	}
	w.Uint(uint64(o.IgnoreTime))
	w.Double(o.IgnoreValue)
	return true
}

func (s Series) saveLabels(w datatype.Writer) (more bool) {
	w.Uint(uint64(s.LabelCount()))
	for name, value := range s.Labels() {
		if !w.Bytes(name) || !w.Bytes(value) {
			return false
		}
	}
	return true
}

func (s Series) saveRules(w datatype.Writer) (more bool) {
	w.Uint(uint64(s.RuleCount()))
	for i := range s.RuleCount() {
		dest, r := s.Rule(i)
		if !w.Bytes(dest) {
			return false
		}
		saveUints(w, uint64(r.Duration), uint64(r.Align), uint64(r.Kind), uint64(r.Start))
		words := r.State.Words()
		for j, field := range r.Kind.Layout() {
			if field == 'd' {
				w.Double(math.Float64frombits(words[j]))
			} else {
				w.Uint(words[j])
			}
		}
	}
	return true
}

func saveHead(w datatype.Writer, h *chunk.Head) {
	if h.Uncompressed {
		saveUints(w, uint64(h.First), uint64(h.Count), uint64(h.Size))
		return
	}
	saveUints(w, uint64(h.Size), uint64(h.Count), uint64(h.Bits), h.FirstValue, uint64(h.First),
		uint64(h.Last), uint64(h.Interval), h.LastValue, uint64(h.Leading), uint64(h.Trailing))
}
