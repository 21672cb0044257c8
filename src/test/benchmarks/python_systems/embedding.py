"""Turns sentences into vectors on one processor core. All systems use this code."""

import functools
import os
from typing import Any


@functools.cache
def _model() -> tuple[Any, Any]:
    import onnxruntime
    import tokenizers

    os.environ["TOKENIZERS_PARALLELISM"] = "false"
    tokenizer = tokenizers.Tokenizer.from_file(f"{os.environ['MODEL_FOLDER']}/tokenizer.json").compile()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    return tokenizer, onnxruntime.InferenceSession(f"{os.environ['MODEL_FOLDER']}/onnx/model.onnx", options)


def vectors(sentences: list[str]) -> list[list[float]]:
    import numpy
    import tokenizers

    tokenizer, session = _model()
    encoded = tokenizer.encode_batch(sentences, padding=tokenizers.Padding())
    ids, mask = numpy.array([it.ids for it in encoded]), numpy.array([it.attention_mask for it in encoded])
    tokens = session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": 0 * ids})[0]
    sums = (tokens * mask[..., None].astype("float32")).sum(axis=1)
    return (sums / numpy.linalg.norm(sums, axis=1, keepdims=True)).tolist()
