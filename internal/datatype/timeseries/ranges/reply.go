package ranges

import (
	"bytes"
	"math"
	"strconv"

	"clusternode/resp"
)

// ErrTooLarge ends a reply of which the writer's limit has dropped a part.
const ErrTooLarge = Error("the result is too large. Use a narrower filter or range, AGGREGATION or COUNT, or raise ts-max-query-memory")

// replySink writes rows as arrays.
type replySink struct {
	w           *resp.Writer
	width, rows int
}

func (s *replySink) Rows(timestamps []int64, values []float64) error {
	dropped := s.w.Dropped
	for i, t := range timestamps {
		WriteRow(s.w, t, values[i*s.width:(i+1)*s.width]...)
	}
	if s.w.Dropped != dropped {
		return ErrTooLarge
	}
	s.rows += len(timestamps)
	return nil
}

// Write writes the rows of a series as an array. After an error, it has written nothing.
func (r *Reader) Write(w *resp.Writer, in *Input) error {
	at := len(w.Buf)
	r.reply = replySink{w: w, width: r.options.Width()}
	if err := r.Read(in, &r.reply); err != nil {
		w.Buf = w.Buf[:at]
		return err
	}
	header := strconv.AppendInt(append(make([]byte, 0, 24), '*'), int64(r.reply.rows), 10)
	w.Insert(at, append(header, '\r', '\n'))
	return nil
}

// WriteLast writes the newest sample, or an empty array.
func WriteLast(w *resp.Writer, in *Input) {
	if last, ok := in.Last(); ok {
		WriteRow(w, last.Time, last.Value)
	} else {
		w.Array(0)
	}
}

// WriteRow writes a timestamp and its values as an array.
func WriteRow(w *resp.Writer, timestamp int64, values ...float64) {
	b := make([]byte, 0, 160)
	if len(values) == 1 {
		b = append(b, "*2\r\n"...)
	} else {
		w.Array(1 + len(values))
	}
	b = strconv.AppendInt(append(b, ':'), timestamp, 10)
	for _, v := range values {
		if w.Proto >= 3 {
			b = resp.AppendDouble(append(b, "\r\n,"...), v)
		} else {
			b = appendValue(append(b, "\r\n+"...), v)
		}
	}
	w.Raw(append(b, "\r\n"...))
}

// appendValue formats a value for RESP2, with the fewest digits that identify it. A value has an
// exponent if it is below 1, or above 2^52 and would need zeros after its digits.
func appendValue(b []byte, v float64) []byte {
	if math.IsNaN(v) {
		return append(b, "NaN"...)
	}
	if math.Signbit(v) {
		b, v = append(b, '-'), -v
	}
	switch {
	case math.IsInf(v, 0):
		return append(b, "Infinity"...)
	case v <= 1<<52 && v == float64(int64(v)):
		return strconv.AppendInt(b, int64(v), 10)
	case v >= 1 && v < 1e17:
		if plain := strconv.AppendFloat(b, v, 'f', -1, 64); plain[len(plain)-1] != '0' {
			return plain
		}
	}
	b = strconv.AppendFloat(b, v, 'E', -1, 64)
	switch sign := bytes.LastIndexByte(b, 'E') + 1; {
	case b[sign] == '+':
		return append(b[:sign], b[sign+1:]...)
	case b[sign+1] == '0':
		return append(b[:sign+1], b[sign+2])
	}
	return b
}
