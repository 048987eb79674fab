package client

import "clusternode/resp"

// SeriesLinks are the compaction rules in which a time series takes part.
type SeriesLinks struct {
	Source    string
	HasSource bool
	Rules     []SeriesRule
}

// SeriesRule has the arguments of TS.CREATERULE.
type SeriesRule struct{ Destination, Duration, Aggregator, Alignment string }

// ParseSeriesLinks reads them from a RESP2 reply of TS.INFO.
func ParseSeriesLinks(info resp.Value) (links SeriesLinks) {
	for pair := info.Elems; len(pair) >= 2; pair = pair[2:] {
		switch value := pair[1]; pair[0].Str {
		case "sourceKey":
			links.Source, links.HasSource = value.Str, !value.Null
		case "rules":
			for _, rule := range value.Elems {
				fields := [4]string{3: "0"} // Older modules have no alignment.
				for i := range min(len(rule.Elems), len(fields)) {
					fields[i] = rule.Elems[i].Str
				}
				links.Rules = append(links.Rules, SeriesRule{fields[0], fields[1], fields[2], fields[3]})
			}
		}
	}
	return links
}
