"""Makes and reads PDFs. It runs in the application's own environment, with the example on its path.

documents.py scan SEED PAGES...   writes scans/N.pdf, and the result of a direct call to direct/N.pdf
documents.py read FOLDER          prints the texts of each file's pages as JSON
"""

import json
import random
import shutil
import sys
from pathlib import Path

import tasks
from test_app import scanned, texts_of

WORDS = "grape vine harvest barrel cellar summer valley river stone market morning basket garden winter".split()


def scan(seed, *lengths):
    dice = random.Random(seed)
    for number, length in enumerate(map(int, lengths)):
        texts = [f"Document {number} page {page}\n{' '.join(dice.sample(WORDS, 4))}" for page in range(length)]
        file = Path(f"scans/{number}.pdf")
        file.write_bytes(scanned(texts))
        shutil.copy(tasks.scan(file), f"direct/{number}.pdf")


def read(folder):
    print(json.dumps({file.stem: texts_of(file) for file in Path(folder).iterdir()}))


if __name__ == "__main__":
    {"scan": scan, "read": read}[sys.argv[1]](*sys.argv[2:])
