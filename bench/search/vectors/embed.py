"""Embeds the lines of a text file with all-MiniLM-L6-v2 (384 dimensions).

Usage: embed.py TEXTS OUTPUT. The output is little-endian float32, one vector per line.
Needs: pip install numpy onnxruntime 'tokenizers<1'
"""
import sys

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"

tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
tokenizer.no_padding()
options = onnxruntime.SessionOptions()
options.intra_op_num_threads = 1
session = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model_quantized.onnx"), options)
tokens = [tokenizer.encode(line.strip()).ids for line in open(sys.argv[1])]
vectors = np.zeros((len(tokens), 384), "<f4")
for length in sorted({len(t) for t in tokens}):
    rows = [i for i, t in enumerate(tokens) if len(t) == length]
    for start in range(0, len(rows), 32):
        batch = rows[start:start + 32]
        ids = np.array([tokens[i] for i in batch])
        inputs = {"input_ids": ids, "attention_mask": np.ones_like(ids), "token_type_ids": np.zeros_like(ids)}
        vectors[batch] = session.run(None, inputs)[0].mean(axis=1)
(vectors / np.linalg.norm(vectors, axis=1, keepdims=True)).tofile(sys.argv[2])
