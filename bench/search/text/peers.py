"""Runs tantivy for the benchmark in this directory. Requests and replies are lines of JSON."""
import json
import os
import sys
import tempfile
import time

from tantivy import Document, Filter, Index, Occur, Query, SchemaBuilder, TextAnalyzerBuilder, Tokenizer


def unstemmed():
    return TextAnalyzerBuilder(Tokenizer.simple()).filter(Filter.lowercase()).filter(Filter.stopword("english"))


analyzer = unstemmed().filter(Filter.stemmer("english")).build()
builder = SchemaBuilder()
builder.add_text_field("key", stored=True, tokenizer_name="raw", index_option="basic")
builder.add_text_field("body", tokenizer_name="english")
schema = builder.build()


def worker_time():
    """tantivy indexes on its own threads, so the main thread's time is the cost of Python."""
    return time.process_time() - time.thread_time()


def build(path, bodies, analyzer):
    index = Index(schema, path)
    index.register_tokenizer("english", analyzer)
    documents = [Document(key=f"doc:{i}", body=body) for i, body in enumerate(bodies)]
    start = worker_time()
    writer = index.writer(heap_size=1_000_000_000, num_threads=1)  # enough for a single segment
    for document in documents:
        writer.add_document(document)
    writer.commit()
    writer.wait_merging_threads()
    seconds = worker_time() - start
    index.reload()
    return index.searcher(), {"Seconds": seconds, "Bytes": sum(f.stat().st_size for f in os.scandir(path))}


def make_query(operator, distance, words):
    if operator == "fuzzy":
        return Query.fuzzy_term_query(schema, "body", words[0], distance, transposition_cost_one=False)
    stems = analyzer.analyze(" ".join(words))
    if operator == "phrase":
        return Query.phrase_query(schema, "body", stems)
    terms = [Query.term_query(schema, "body", stem, "freq") for stem in stems]
    occur = Occur.Must if operator == "and" else Occur.Should
    return terms[0] if len(terms) == 1 else Query.boolean_query([(occur, term) for term in terms])


def timed(searcher, queries, count):
    start = time.process_time()
    results = [searcher.search(query, 10, count) for query in queries]
    return time.process_time() - start, results


def search(searcher, request):
    queries = [make_query(request["Operator"], request["Distance"], words) for words in request["Queries"]]
    timed(searcher, queries, True)  # maps the pages of the files
    overhead, _ = timed(searcher, [Query.empty_query()] * len(queries), True)
    seconds, results = timed(searcher, queries, True)
    uncounted, _ = timed(searcher, queries, False)
    return {
        "Seconds": seconds - overhead,
        "Uncounted": uncounted - overhead,
        "Matches": sum(result.count for result in results),
        "Keys": [[searcher.doc(address)["key"][0] for _, address in result.hits] for result in results],
    }


with tempfile.TemporaryDirectory() as root:
    for request in map(json.loads, sys.stdin):
        if "Documents" in request:
            bodies, whole_words = request["Documents"], None
            current, reply = build(tempfile.mkdtemp(dir=root), bodies, analyzer)
        elif request["Operator"] == "fuzzy":
            if whole_words is None:
                whole_words, _ = build(tempfile.mkdtemp(dir=root), bodies, unstemmed().build())
            reply = search(whole_words, request)
        else:
            reply = search(current, request)
        print(json.dumps(reply), flush=True)
