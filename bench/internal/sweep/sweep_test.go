package sweep

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCasesAreFrozen fails when a seed means other work than before. Results from before the change then do not compare
// with new ones, so record them again in bench/sweep.md.
func TestCasesAreFrozen(t *testing.T) {
	sum := sha256.New()
	seen := map[string]bool{}
	for _, c := range Cases(1) {
		fmt.Fprintln(sum, c.Name(), c.Capacity())
		if c.size == 10_000 {
			continue
		}
		sum.Write(c.Requests(1, 2, "payload")[0])
		if !seen[c.DataName()] {
			seen[c.DataName()] = true
			c.keys = 2
			data, _ := c.Data()
			sum.Write(data)
		}
	}
	require.Equal(t, "d8e8ab6c1049b918", fmt.Sprintf("%x", sum.Sum(nil)[:8]))
}

func TestEverySeedCoversTheShapes(t *testing.T) {
	for seed := range uint64(3) {
		shapes := map[string]bool{}
		for _, c := range Cases(seed) {
			if c.Family == "set" && strings.Contains(c.Name(), "SADD key newmember") {
				shapes[fmt.Sprint(c.size, c.kind, c.width > 1)] = true
				shapes[fmt.Sprint(c.RESP3)] = true
			}
		}
		require.Len(t, shapes, 3*4+4+2, "many arguments in all shapes, one argument in four, and both protocols")
	}
}

func TestWritesDoNotExhaustTheirData(t *testing.T) {
	for _, c := range Cases(1) {
		if c.commands[0][0] != "SREM" || c.size != 100 || c.kind != integer {
			continue
		}
		removed := map[string]bool{}
		for _, request := range c.Requests(c.Capacity(), 1, "") {
			words := strings.Split(string(request), "\r\n")
			for i := 6; i < len(words); i += 2 {
				removed[words[4]+" "+words[i]] = true
			}
		}
		require.Len(t, removed, c.Capacity()*c.width, c.Name())
	}
}

func TestUncovered(t *testing.T) {
	known := []string{"get", "unwatch", "xinfo|stream", "xinfo|help", "json.get"}
	unknown := []string{"newcommand", "xinfo|new"}
	require.Equal(t, unknown, Uncovered(slices.Concat(known, unknown)))
}
