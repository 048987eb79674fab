package cli

import (
	"strings"
	"unicode/utf8"

	"clusternode/internal/admin/topology"
)

const (
	// lineWidth is the number of columns that output for people must fit.
	lineWidth = 80
	// hangingIndent starts the continuation of a wrapped line.
	hangingIndent = "  "
	columnGap     = 2
)

func textWidth(text string) int { return utf8.RuneCountInString(text) }

// wrap breaks the lines of a message at spaces. Commands and overlong words, such as paths, stay intact.
func wrap(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if !strings.HasPrefix(line, topology.CommandIndent) {
			lines[i] = wrapLine(line, 0, hangingIndent)
		}
	}
	return strings.Join(lines, "\n")
}

// wrapLine wraps a line that starts at the given column.
func wrapLine(line string, column int, indent string) string {
	var b strings.Builder
	for i, word := range strings.Split(line, " ") {
		switch {
		case i == 0:
		case word != "" && column+1+textWidth(word) > lineWidth:
			b.WriteString("\n" + indent)
			column = len(indent)
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += textWidth(word)
	}
	return b.String()
}

// columns formats a table without dropping any text. The last column is wrapped, or continues below its row. If
// the other columns are too wide, the leading ones get a line of their own.
func columns(head string, rows [][]string) string {
	rows = append([][]string{strings.Fields(head)}, rows...)
	last := len(rows[0]) - 1
	widths := make([]int, last)
	start := 0 // of the last column
	for i := range widths {
		for _, row := range rows {
			widths[i] = max(widths[i], textWidth(row[i])+columnGap)
		}
		start += widths[i]
	}
	stacked, indent := 0, ""
	for ; stacked < last && len(indent)+start+textWidth(rows[0][last]) > lineWidth; stacked++ {
		start, indent = start-widths[stacked], topology.CommandIndent
	}
	start += len(indent)
	var b strings.Builder
	for _, row := range rows {
		for _, cell := range row[:stacked] {
			b.WriteString(cell + "\n")
		}
		line := indent
		for i := stacked; i < last; i++ {
			line += row[i] + strings.Repeat(" ", widths[i]-textWidth(row[i]))
		}
		if cell := wrapLine(row[last], start, strings.Repeat(" ", start)); fits(line+cell) && strings.Count(cell, "\n") < 2 {
			line += cell
		} else {
			line = strings.TrimRight(line, " ") + "\n" + topology.CommandIndent + wrapLine(row[last], len(topology.CommandIndent), topology.CommandIndent)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}

func fits(text string) bool {
	for line := range strings.SplitSeq(text, "\n") {
		if textWidth(line) > lineWidth {
			return false
		}
	}
	return true
}
