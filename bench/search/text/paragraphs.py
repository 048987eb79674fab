"""Usage: paragraphs.py FILE... > corpus.txt

Prints the distinct paragraphs of text files, which may be compressed with gzip, in a fixed random order.
The glosses of WordNet's data.* files count as paragraphs. Characters on which tokenizers disagree
become spaces.
"""
import gzip
import os
import random
import re
import sys

found = set()
for path in sys.argv[1:]:
    with (gzip.open if path.endswith((".gz", ".dz")) else open)(path, "rt", encoding="latin-1") as file:
        text = file.read()
    is_wordnet = os.path.basename(path).startswith("data.")
    for paragraph in re.findall(r" \| (.*)", text) if is_wordnet else re.split(r"\n\s*\n", text):
        words = re.sub(r"[^ -~]|[_\\]", " ", paragraph).split()
        if len(words) >= 4:
            found.add(" ".join(words))
paragraphs = sorted(found)
random.Random(1).shuffle(paragraphs)
print("\n".join(paragraphs))
