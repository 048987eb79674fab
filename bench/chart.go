//go:build linux

package main

import (
	"fmt"
	"html"
	"math"
	"strings"
)

// The chart is one bar per case: ours divided by the best other server, on a logarithmic axis, with a line at 1.

const (
	chartWidth = 900
	labelWidth = 430
	barHeight  = 18
	headHeight = 34
	// axisSpan is the largest ratio, and the inverse of the smallest, that the axis shows.
	axisSpan = 4.0
)

// chart draws the report as SVG.
func (r *Report) chart() string {
	var body strings.Builder
	y := 60
	for _, group := range r.summary() {
		fmt.Fprintf(&body, `<text x="12" y="%d" class="h">%s</text>`+"\n", y+16, html.EscapeString(group.title))
		y += headHeight - 6
		for _, row := range group.rows {
			y = drawBar(&body, y, row)
		}
		y += 14
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %d %d" font-family="sans-serif">`+"\n", chartWidth, y+10, chartWidth, y+10)
	b.WriteString("<style>text{font-size:12px;fill:#222}.h{font-weight:bold;font-size:13px}.t{font-size:16px;font-weight:bold}.s{fill:#555}</style>\n")
	fmt.Fprintf(&b, `<rect width="%d" height="%d" fill="#fff"/>`+"\n", chartWidth, y+10)
	var others []string
	for _, name := range r.Order[1:] {
		others = append(others, displayName(name))
	}
	fmt.Fprintf(&b, `<text x="12" y="24" class="t">%s divided by the best of %s</text>`+"\n", html.EscapeString(r.Order[0]), html.EscapeString(strings.Join(others, " and ")))
	fmt.Fprintf(&b, `<text x="12" y="44" class="s">Left of the line is better. A bar is gray unless its 95%% interval shows a win or a loss. %d CPUs (%s).</text>`+"\n", r.CPUs, html.EscapeString(r.Processor))
	one := axis(1)
	fmt.Fprintf(&b, `<line x1="%.1f" y1="52" x2="%.1f" y2="%d" stroke="#444" stroke-dasharray="3 3"/>`+"\n", one, one, y)
	b.WriteString(body.String())
	b.WriteString("</svg>\n")
	return b.String()
}

func drawBar(b *strings.Builder, y int, row Row) int {
	from, to := axis(1), axis(row.Ratio)
	color := map[string]string{win: "#2a7f3f", loss: "#b5452c", "": "#999"}[row.verdict()]
	fmt.Fprintf(b, `<text x="%d" y="%d" text-anchor="end">%s</text>`, labelWidth-10, y+13, html.EscapeString(row.Case))
	fmt.Fprintf(b, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="%s"/>`, min(from, to), y+3, max(math.Abs(to-from), 1), barHeight-6, color)
	anchor, at := "start", max(from, to)+5
	if row.Interval != nil {
		low, high := axis(row.Interval.Low), axis(row.Interval.High)
		fmt.Fprintf(b, `<path d="M%.1f %dH%.1f" stroke="#222"/>`, low, y+barHeight/2, high)
		at = max(at, high+5)
	}
	fmt.Fprintf(b, `<text x="%.1f" y="%d" text-anchor="%s">%s</text>`+"\n", at, y+13, anchor, html.EscapeString(twoDecimals(row.Ratio)))
	return y + barHeight
}

// axis is the place of a ratio.
func axis(ratio float64) float64 {
	ratio = min(max(ratio, 1/axisSpan), axisSpan)
	half := float64(chartWidth-labelWidth-60) / 2
	return labelWidth + half + half*math.Log(ratio)/math.Log(axisSpan)
}
