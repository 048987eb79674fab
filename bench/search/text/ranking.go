package main

import (
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// compareRanking prints nDCG@10 on the Cranfield collection. Each query is the union of its words.
func compareRanking(tantivy *peer, dir string) {
	read := func(name string) string { return string(must(os.ReadFile(filepath.Join(dir, name)))) }
	documents, w := abstracts(read("cran.all.1400")), workload{Operator: "or"}
	for _, question := range abstracts(read("cran.qry")) {
		w.Queries = append(w.Queries, slices.DeleteFunc(wordsOf(question), isStopWord))
	}
	gains := map[int]map[string]float64{}
	for line := range strings.Lines(read("cranqrel")) {
		var question, document, grade int
		if _, err := fmt.Sscan(line, &question, &document, &grade); err != nil || grade < 1 || grade > 4 {
			continue
		}
		if gains[question-1] == nil {
			gains[question-1] = map[string]float64{}
		}
		gains[question-1][fmt.Sprint("doc:", document-1)] = float64(5 - grade) // grade 1 is the best
	}
	ours := newEngine()
	defer ours.index.Close()
	ours.build(documents)
	tantivy.build(documents)
	fmt.Printf("nDCG@10 on Cranfield (%d documents, %d queries): clusternode %.4f, tantivy %.4f\n",
		len(documents), len(gains), ndcg(ours.search(w).Keys, gains), ndcg(tantivy.search(w).Keys, gains))
}

// abstracts returns the .W section of each record.
func abstracts(file string) (texts []string) {
	for record := range strings.SplitSeq(file, "\n.I ") {
		_, text, _ := strings.Cut(record, "\n.W")
		texts = append(texts, text)
	}
	return texts
}

func ndcg(rankings [][]string, gains map[int]map[string]float64) (mean float64) {
	for question, gain := range gains {
		var got, ideal float64
		for rank, key := range rankings[question] {
			got += gain[key] / math.Log2(float64(rank+2))
		}
		sorted := slices.Sorted(maps.Values(gain))
		for rank := range min(10, len(sorted)) {
			ideal += sorted[len(sorted)-1-rank] / math.Log2(float64(rank+2))
		}
		mean += got / ideal / float64(len(gains))
	}
	return mean
}
