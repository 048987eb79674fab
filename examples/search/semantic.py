"""Finds help articles by their meaning, with embeddings from all-MiniLM-L6-v2.

    pip install -r requirements.txt
    python semantic.py --port 6379 "I can't get into my account"

It needs Python 3.14, because onnxruntime has no build for 3.15 yet.
The first run downloads the model (23 MB) from Hugging Face. The script creates the index
example-articles and keys that begin with example:article:, and removes them at the end.
"""
import argparse

import numpy as np
import onnxruntime
import redis
from huggingface_hub import hf_hub_download
from redis.commands.search.field import TagField, TextField, VectorField
from redis.commands.search.index_definition import IndexDefinition
from redis.commands.search.query import Query
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"
PREFIX = "example:article:"
ARTICLES = [
    ("security", "Reset a forgotten password"),
    ("security", "Sign in after losing your phone"),
    ("security", "Report a suspicious email"),
    ("billing", "Restore access after a missed payment"),
    ("billing", "Request a refund for an order"),
    ("billing", "Download invoices for your tax return"),
    ("shipping", "Track a parcel that has not arrived"),
    ("shipping", "Change the delivery address of an order"),
]

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
parser.add_argument("question")
parser.add_argument("--host", default="127.0.0.1")
parser.add_argument("--port", type=int, default=6379)
args = parser.parse_args()

client = redis.Redis(args.host, args.port, protocol=2)
if client.info("cluster")["cluster_enabled"]:
    client = redis.RedisCluster(args.host, args.port, protocol=2)

settings = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
settings.padding = None
tokenizer = settings.compile()
model = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model_quantized.onnx"))


def embed(text):
    """Returns 384 little-endian float32 numbers: the mean of the tokens' embeddings."""
    ids = np.array([tokenizer.encode(text).ids], np.int64)
    inputs = {"input_ids": ids, "attention_mask": np.ones_like(ids), "token_type_ids": np.zeros_like(ids)}
    return model.run(None, inputs)[0][0].mean(axis=0).astype("<f4").tobytes()


index = client.ft("example-articles")
index.create_index(
    [
        TextField("title"),
        TagField("topic"),
        VectorField("embedding", "HNSW", {"TYPE": "FLOAT32", "DIM": 384, "DISTANCE_METRIC": "COSINE"}),
    ],
    definition=IndexDefinition(prefix=[PREFIX]),
)
try:
    for number, (topic, title) in enumerate(ARTICLES):
        client.hset(f"{PREFIX}{number}", mapping={"topic": topic, "title": title, "embedding": embed(title)})

    # The filter before the arrow selects the documents among which KNN looks.
    for condition in ["*", "@topic:{billing}"]:
        text = condition + "=>[KNN 2 @embedding $question AS distance]"
        query = Query(text).sort_by("distance").return_fields("title", "distance").dialect(2)
        print(text)
        for article in index.search(query, {"question": embed(args.question)}).docs:
            print(f"  {float(article.distance):.2f}  {article.title}")
finally:
    index.dropindex(delete_documents=True)
