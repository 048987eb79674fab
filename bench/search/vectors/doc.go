// Command vectors compares the vector indexes of package internal/search/vectors with hnswlib and faiss.
//
// It reads little-endian float32 vectors of length 1, which embed.py makes from lines of text. The
// last 1,000 are the queries. The peers run in one Python process, peers.py, and all contenders take
// turns on one thread. Times are CPU times, measured around the library calls. The exact neighbors
// come from faiss.
//
//	go run ./bench/search/vectors -data vectors.f32 -python venv/bin/python
package main
