package golden

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"
)

// File is the path of a golden file.
type File string

// Check fails the test unless got equals the entry with the given name. It returns the recorded bytes.
func (f File) Check(t testing.TB, name string, got []byte) []byte {
	t.Helper()
	text, err := os.ReadFile(string(f))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		digits, found := strings.CutPrefix(line, name+" ")
		if !found {
			continue
		}
		want, err := hex.DecodeString(strings.TrimSpace(digits))
		if err != nil {
			t.Fatalf("%s: entry %s: %v", f, name, err)
		}
		if !bytes.Equal(want, got) {
			t.Fatalf("%s: the encoding of %s changed, but released nodes depend on it\nwant %x\ngot  %x", f, name, want, got)
		}
		return want
	}
	if os.Getenv("GOLDEN") != "add" {
		t.Fatalf("%s has no entry %s; run this test with GOLDEN=add to record it", f, name)
	}
	if err := os.WriteFile(string(f), fmt.Appendf(text, "%s %x\n", name, got), 0o644); err != nil {
		t.Fatal(err)
	}
	return got
}
