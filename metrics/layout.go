package metrics

import "sync"

// layout prints a list of items for INFO. Names, line ends and constant lines are joined in advance, so that printing
// alternates between one copy and one value.
type layout[S any] struct {
	items []Item[S]

	once  sync.Once // the first INFO builds the rest
	text  []byte    // the fixed text of all steps, and shortText bytes of padding
	steps []step[S]
}

// step prints the next size bytes of the fixed text, and then an integer, another value or an item.
// The last step has only text.
type step[S any] struct {
	size  int
	whole func(S) int64
	word  func(S) string
	value func(S) Value
	item  Item[S]
}

// Text of up to shortText bytes is copied with that constant size, which needs no call and no branch on its length.
const shortText = 48

func (l *layout[S]) build() {
	taken := 0
	add := func(s step[S]) {
		s.size = len(l.text) - taken
		taken = len(l.text)
		l.steps = append(l.steps, s)
	}
	var none S
	for _, item := range l.items {
		f, isFigure := item.(*Figure[S])
		switch {
		case item.isConstant():
			l.text = item.info(l.text, none)
		case isFigure && f.when == nil && !f.human:
			l.text = append(append(l.text, f.name...), ':')
			add(step[S]{whole: f.whole, word: f.word, value: f.read})
			l.text = append(l.text, "\r\n"...)
		default:
			add(step[S]{item: item})
		}
	}
	add(step[S]{})
	l.text = append(l.text, make([]byte, shortText)...)
}

func (l *layout[S]) append(b []byte, src S) []byte {
	l.once.Do(l.build)
	text := l.text
	for i := range l.steps {
		s := &l.steps[i]
		if at := len(b); s.size <= shortText && cap(b)-at >= shortText {
			to, from := (*[shortText]byte)(b[at:at+shortText]), (*[shortText]byte)(text)
			*(*[16]byte)(to[:]) = [16]byte(from[:])
			*(*[16]byte)(to[16:]) = [16]byte(from[16:])
			*(*[16]byte)(to[32:]) = [16]byte(from[32:])
			b = b[:at+s.size]
		} else {
			b = append(b, text[:s.size]...)
		}
		text = text[s.size:]
		switch {
		case s.whole != nil:
			if n := s.whole(src); uint64(n) < 10 {
				b = append(b, '0'+byte(n))
			} else {
				b = appendInt(b, n)
			}
		case s.word != nil:
			b = appendWord(b, s.word(src))
		case s.value != nil:
			b = s.value(src).Append(b)
		case s.item != nil:
			b = s.item.info(b, src)
		}
	}
	return b
}
