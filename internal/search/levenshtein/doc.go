// Package levenshtein finds the words within an edit distance of a given word.
//
// An edit inserts, deletes or replaces one character. An Automaton reads candidates one after another,
// and repeats no work for the prefix that a candidate shares with the previous one. If no word with
// some prefix can match, it says where to continue in a sorted dictionary.
package levenshtein
