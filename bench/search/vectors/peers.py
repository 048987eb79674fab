"""Runs hnswlib and faiss for the benchmark in this folder, with one JSON request and reply per line."""
import json
import sys
import time
from importlib.metadata import version

import faiss
import hnswlib
import numpy as np

dim, count, query_count, k, m, ef_construction = map(int, sys.argv[2:])
data = np.fromfile(sys.argv[1], "<f4").reshape(-1, dim)
queries = data[-query_count:]
print("hnswlib", version("hnswlib"), "faiss", faiss.__version__, faiss.get_compile_options(), file=sys.stderr)

# For vectors of length 1, the inner product is the cosine.
faiss.omp_set_num_threads(1)
flat = faiss.IndexFlatIP(dim)
graph = faiss.IndexHNSWFlat(dim, m, faiss.METRIC_INNER_PRODUCT)
graph.hnsw.efConstruction = ef_construction
lib = hnswlib.Index("ip", dim)
lib.init_index(count, M=m, ef_construction=ef_construction)
lib.set_num_threads(1)

calls = {
    "hnswlib add": lambda rows: lib.add_items(data[rows]),
    "faiss add": lambda rows: graph.add(data[rows]),
    "flat add": lambda rows: flat.add(data[rows]),
    # One call for many queries leaves out Python's overhead. The graphs answer them one by one.
    "hnswlib search": lambda rows: lib.knn_query(queries[rows], k)[0],
    "faiss search": lambda rows: graph.search(queries[rows], k)[1],
    # A flat index would answer a batch with one matrix product, but a server gets one query at a time.
    "flat search": lambda rows: np.vstack([flat.search(q[None], k)[1] for q in queries[rows]]),
    "exact search": lambda rows: flat.search(queries[rows], k)[1],
}

for request in map(json.loads, sys.stdin):
    if request["EF"]:
        lib.set_ef(request["EF"])
        graph.hnsw.efSearch = request["EF"]
    start = time.process_time()
    found = calls[request["Call"]](slice(request["From"], request["To"]))
    seconds = time.process_time() - start
    print(json.dumps({"Seconds": seconds, "Found": None if found is None else found.tolist()}), flush=True)
