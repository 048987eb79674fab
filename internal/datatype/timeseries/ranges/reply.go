package ranges

import (
	"strconv"

	"clusternode/internal/datatype/timeseries/series"
	"clusternode/resp"
)

// ErrTooLarge ends a reply of which the writer's limit has dropped a part.
const ErrTooLarge = Error("the result is too large. Use a narrower filter or range, AGGREGATION or COUNT, or raise ts-max-query-memory")

// replySink writes rows as arrays.
type replySink struct {
	w           *resp.Writer
	width, rows int
	batch       []byte
}

func (s *replySink) Rows(timestamps []int64, values []float64) error {
	dropped, b := s.w.Dropped, s.batch[:0]
	for i, t := range timestamps {
		b = appendRow(b, s.w.Proto, t, values[i*s.width:(i+1)*s.width])
	}
	s.w.Raw(b)
	s.batch = b
	if s.w.Dropped != dropped {
		return ErrTooLarge
	}
	s.rows += len(timestamps)
	return nil
}

// Write writes the rows of a series as an array. After an error, it has written nothing.
func (r *Reader) Write(w *resp.Writer, in *Input) error {
	at := len(w.Buf)
	r.reply = replySink{w: w, width: r.options.Width(), batch: r.reply.batch}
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
		WriteSample(w, last)
	} else {
		w.Array(0)
	}
}

// WriteSample writes a timestamp and a value as an array.
func WriteSample(w *resp.Writer, s series.Sample) {
	w.Raw(appendRow(make([]byte, 0, 80), w.Proto, s.Time, []float64{s.Value}))
}

func appendRow(b []byte, proto int, timestamp int64, values []float64) []byte {
	if len(values) == 1 {
		b = append(b, "*2"...)
	} else {
		b = appendUint(append(b, '*'), uint64(1+len(values)))
	}
	b = appendUint(append(b, "\r\n:"...), uint64(timestamp))
	for _, v := range values {
		if proto >= 3 {
			b = resp.AppendDouble(append(b, "\r\n,"...), v)
		} else {
			b = appendValue(append(b, "\r\n+"...), v)
		}
	}
	return append(b, "\r\n"...)
}
