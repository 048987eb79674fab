// Command text compares the text index of package internal/search/index with tantivy.
//
// It reads one document from each line of a file, which paragraphs.py makes from text files. Both sides
// index a key and one field with positions, English stems and the same stop words. In each round they
// build a new index and answer each query once, on one thread. A query counts all matches and ranks the
// top 10. Times are CPU times; peers.py runs tantivy, and subtracts the cost of Python.
//
// A fuzzy word is compared with whole words, so tantivy answers it from a second index without stems.
// It gives all matches the same score, while this project ranks them with BM25.
//
// With -cranfield, it also compares the quality of the ranking on the Cranfield collection.
//
//	go run ./bench/search/text -data corpus.txt -cranfield DIR -python venv/bin/python
package main
