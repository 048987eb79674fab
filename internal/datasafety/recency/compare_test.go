package recency

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompare(t *testing.T) {
	first, restarted, elected := Generation{1, 5, 0}, Generation{1, 6, 0}, Generation{2, 1, 0}
	synchronized := Copy{ID: 1, Offset: 10, Running: true, Latest: true}
	for name, c := range map[string]struct {
		a, b Copy
		want Order
	}{
		"any data beats none":            {Copy{ID: 1, Edited: true}, Copy{Empty: true, Running: true, Latest: true}, Newer},
		"one ID":                         {Copy{ID: 1, Offset: 11}, synchronized, Newer},
		"equal data":                     {Copy{ID: 1, Offset: 10}, synchronized, Same},
		"a failover abandons a tail":     {Copy{ID: 2, Offset: 5, Generation: elected}, Copy{ID: 1, Offset: 9, Generation: restarted}, Newer},
		"a restart abandons a tail":      {Copy{ID: 2, Offset: 5, Generation: restarted}, Copy{ID: 1, Offset: 9, Generation: first}, Newer},
		"a promotion outranks epochs":    {Copy{ID: 2, Offset: 5, Generation: Generation{1, 1, 1}}, Copy{ID: 1, Offset: 9, Generation: elected}, Newer},
		"two IDs of one run":             {Copy{ID: 2, Offset: 9, Generation: first}, Copy{ID: 1, Offset: 5, Generation: first}, Newer},
		"IDs of an older release":        {Copy{ID: 2, Offset: 5, Seen: 2}, Copy{ID: 1, Offset: 9, Seen: 1}, Newer},
		"catching up under a new ID":     {Copy{ID: 2, Offset: 5, Resumed: 1, Generation: elected}, Copy{ID: 1, Offset: 9, Generation: first}, Older},
		"a running replica beats a file": {synchronized, Copy{ID: 2, Offset: 99, Restored: true}, Newer},
		"a restored file beats another":  {Copy{ID: 2, Restored: true}, Copy{ID: 1, Offset: 9, Latest: true}, Newer},
		"the latest ID beats any other":  {Copy{ID: 2, Offset: 5, Latest: true}, Copy{ID: 1, Offset: 9, Running: true}, Newer},
		"a tail of an earlier term":      {Copy{ID: 2, Term: PresentTerm}, Copy{Offset: 9, Term: EarlierTerm}, Newer},
		"unrelated files":                {Copy{ID: 2, Offset: 5, Seen: 1}, Copy{ID: 1, Offset: 9}, Undecided},
		"an edited file loses a tie":     {Copy{ID: 1, Offset: 5, Edited: true}, Copy{ID: 1, Offset: 5}, Older},
		"an edited file is ahead":        {Copy{ID: 1, Offset: 9, Edited: true}, Copy{ID: 1, Offset: 5}, Undecided},
		"of a running replica":           {Copy{ID: 1, Offset: 99, Edited: true}, synchronized, Older},
	} {
		require.Equal(t, c.want, Compare(c.a, c.b), name)
	}
}

func TestCompareIsAntisymmetricAndDistrustsEdits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	chance := func() bool { return r.IntN(3) == 0 }
	draw := func() Copy {
		return Copy{
			Empty: chance(), ID: r.Uint32N(4), Offset: r.Int64N(3), Resumed: r.Uint32N(3), Generation: Generation{r.Uint64N(2), r.Uint64N(3), r.Uint64N(2)},
			Seen: r.IntN(3), Latest: chance(), Running: chance(), Restored: chance(), Edited: chance(),
			Term: Term(r.IntN(3)),
		}
	}
	for range 20000 {
		a, b := draw(), draw()
		require.Equal(t, Compare(a, b) == Undecided, Compare(b, a) == Undecided)
		require.Equal(t, CompareOrByOffset(a, b), -CompareOrByOffset(b, a), "%+v %+v", a, b)
		if a.Edited && !b.Edited && !b.Empty {
			require.Equal(t, Older, CompareOrByOffset(a, b), "%+v %+v", a, b)
		}
	}
}
