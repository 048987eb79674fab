package proxy

import (
	"slices"

	"clusternode/resp"
)

// listChannels combines the replies to PUBSUB CHANNELS or SHARDCHANNELS.
func listChannels(w *resp.Writer, answers []answer) {
	channels := union(answers)
	w.Array(len(channels))
	for _, channel := range channels {
		w.Raw(channel)
	}
}

// sumSubscribers combines the replies to PUBSUB NUMSUB or SHARDNUMSUB.
func sumSubscribers(w *resp.Writer, channels [][]byte, answers []answer) {
	sums := make([]int64, len(channels))
	for _, a := range answers {
		pairs := elementsOf(a.reply)
		for i := range min(len(sums), len(pairs)/2) {
			n, _ := cutHeader(pairs[2*i+1])
			sums[i] += n
		}
	}
	w.Array(2 * len(channels))
	for i, channel := range channels {
		w.Bulk(channel)
		w.Int(sums[i])
	}
}

// countPatterns combines the replies to PUBSUB NUMPAT, which have a digest for each pattern. A legacy node only counts
// its patterns, which is enough if no other node has any.
func countPatterns(w *resp.Writer, answers []answer) error {
	answers = slices.DeleteFunc(answers, func(a answer) bool {
		n, _ := cutHeader(a.reply)
		return n == 0
	})
	switch old := slices.IndexFunc(answers, func(a answer) bool { return a.from.legacy }); {
	case old < 0:
		w.Int(int64(len(union(answers))))
	case len(answers) == 1:
		w.Raw(answers[0].reply)
	default:
		return needsUpgrade(answers[old].from, "PUBSUB NUMPAT")
	}
	return nil
}
