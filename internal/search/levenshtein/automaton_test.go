package levenshtein

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
)

func naiveDistance(a, b []rune) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range a {
		diagonal := row[0]
		row[0]++
		for j := range b {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}

// walk returns the distances of the matches in a sorted dictionary, and how many words it has read.
func walk(a *Automaton, dictionary []string) (found map[string]int, read int) {
	found = map[string]int{}
	for at := 0; at < len(dictionary); read++ {
		word := dictionary[at]
		at++
		if a.CanBegin([]byte(word)) {
			if distance, ok := a.Distance([]byte(word)); ok {
				found[word] = distance
			}
			continue
		}
		bound, ok := a.AppendNext(nil)
		if !ok {
			break
		}
		next, _ := slices.BinarySearch(dictionary, string(bound))
		at = max(at, next)
	}
	return found, read
}

func checkWalk(t *testing.T, word string, distance int, dictionary []string) {
	t.Helper()
	found, _ := walk(New(word, distance), dictionary)
	for _, candidate := range dictionary {
		want := naiveDistance([]rune(word), []rune(candidate))
		if got, ok := found[candidate]; ok != (want <= distance) || ok && got != want {
			t.Fatalf("%q within %d of %q: got %d, %v; the distance is %d", candidate, distance, word, got, ok, want)
		}
	}
}

func randomWords(random *rand.Rand, alphabet []string, count int) (words []string) {
	for range count {
		var word strings.Builder
		for range random.IntN(9) {
			word.WriteString(alphabet[random.IntN(len(alphabet))])
		}
		words = append(words, word.String())
	}
	return slices.Compact(slices.Sorted(slices.Values(words)))
}

func TestWalkFindsExactlyTheNearWords(t *testing.T) {
	testrun.Tier2(t)
	random := rand.New(rand.NewPCG(1, 2))
	for _, alphabet := range [][]string{{"a", "b", "c"}, {"a", "\x7f", "é", "ÿ", "語", "\U0010ffff"}, {"a", "é", "\xc3", "\xa9", "\xff", "\ufffd"}} {
		dictionary := randomWords(random, alphabet, 1500)
		for i, word := range randomWords(random, alphabet, 100) {
			checkWalk(t, word, i%(MaxDistance+1), dictionary)
		}
		long := strings.Repeat("ab", 30)
		for i := range dictionary {
			dictionary[i] = long + dictionary[i]
		}
		checkWalk(t, dictionary[len(dictionary)/2], 2, dictionary)
	}
}

func TestWalkSkipsMostWords(t *testing.T) {
	dictionary := randomWords(rand.New(rand.NewPCG(3, 4)), strings.Split("abcdefghijklmnopqrstuvwxyz", ""), 50_000)
	if _, read := walk(New("keyspace", 1), dictionary); read > len(dictionary)/50 {
		t.Errorf("read %d of %d words", read, len(dictionary))
	}
}

func FuzzWalk(f *testing.F) {
	f.Add("café", uint8(1), "cafe caf\xc3 cafés chafe")
	f.Fuzz(func(t *testing.T, word string, distance uint8, words string) {
		checkWalk(t, word, int(distance%(MaxDistance+1)), slices.Compact(slices.Sorted(strings.SplitSeq(words, " "))))
	})
}
