package indexes

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/search/catalog"
)

// dictionaryLabel begins the description of a dictionary that was left out. That of an index begins with a quote.
const dictionaryLabel = "dictionary "

// CountIndexes returns how many of the descriptions from Copy.To are about indexes.
func CountIndexes(leftOut []string) (n int) {
	for _, text := range leftOut {
		if !strings.HasPrefix(text, dictionaryLabel) {
			n++
		}
	}
	return n
}

// wordsPerCommand keeps a command within a few megabytes.
const wordsPerCommand = 5000

// copyDictionaries adds the wanted words to the target's dictionaries. It deletes the words that only the
// previous copy had, and with Replace all other words of a wanted dictionary.
func (c Copy) copyDictionaries(conn *client.Conn, target Found) (leftOut []string, err error) {
	dropped := slices.DeleteFunc(c.Previous.Dictionaries(), func(d *catalog.Dictionary) bool { return c.Wanted.Dictionary(d.DB, d.Name) != nil })
	for _, d := range slices.Concat(dropped, c.Wanted.Dictionaries()) {
		label := dictionaryLabel + label(d.DB, d.Name)
		if !target.HasSearch {
			leftOut = append(leftOut, label+" ("+NoSearch+")")
			continue
		}
		edits := c.dictionaryEdits(target, d.DB, d.Name)
		if c.expectedRefusal != "" && len(edits) > 0 {
			leftOut = append(leftOut, label+" ("+c.expectedRefusal+")")
		}
		if c.DryRun {
			continue
		}
		err := run(conn, d.DB, edits)
		if reply := client.ErrorReply(err); reply != "" && !client.IsTransientReply(reply) {
			leftOut = append(leftOut, label+" ("+strings.TrimPrefix(reply, "ERR ")+")")
		} else if err != nil {
			return leftOut, fmt.Errorf("cannot copy the %s: %w", label, err)
		}
	}
	return leftOut, nil
}

func (c Copy) dictionaryEdits(target Found, db int, name string) (commands [][]string) {
	wanted, existing, obsolete := c.Wanted.Dictionary(db, name), target.Set.Dictionary(db, name), c.Previous.Dictionary(db, name)
	switch {
	case target.Foreign: // Redis cannot list its dictionaries, so it is assumed to have the previous copy
		existing = obsolete
	case c.Replace && wanted != nil:
		obsolete = existing
	}
	if wanted.Equal(existing) {
		return nil
	}
	words := wanted.Sorted()
	for batch := range slices.Chunk(without(obsolete.Sorted(), words), wordsPerCommand) {
		commands = append(commands, append([]string{"FT.DICTDEL", name}, batch...))
	}
	for batch := range slices.Chunk(without(words, existing.Sorted()), wordsPerCommand) {
		commands = append(commands, append([]string{"FT.DICTADD", name}, batch...))
	}
	return commands
}

// without removes the words of a sorted list, in place.
func without(words, sorted []string) []string {
	return slices.DeleteFunc(words, func(word string) bool {
		_, found := slices.BinarySearch(sorted, word)
		return found
	})
}
