"""Generated memories and questions, with their embeddings by all-MiniLM-L6-v2."""

import hashlib
from itertools import product, zip_longest
from random import Random
from typing import Any

from testbed.programs import REPOSITORY

MODEL = "Xenova/all-MiniLM-L6-v2"
MODEL_DIMENSIONS = 384
MEMORIES = 10_000
QUESTIONS = 200
BATCH = 100
PADDING = 0
"""The id of that token."""

PEOPLE = "sister, brother, mother, father, manager, dentist, neighbour, daughter, son, landlord, coach, client"
VERBS = "loves, dislikes, is afraid of, teaches a class on, spends too much on, wrote about, asked for help with"
TOPICS = """jazz, sourdough, chess, tax returns, sailing, peanuts, gardening, old cars, yoga, horror films, databases,
bird watching, knitting, football, night trains, spicy food, poetry, solar panels, dogs, skiing, opera, coffee, camping,
video games, pottery, astronomy, marathons, antiques, photography, French, mortgages, beekeeping, surfing, robots"""
CONTEXTS = """since childhood, on weekends, while in Oslo, after the wedding, at work, during the winter, since the move
to Lisbon, when travelling, despite the doctor's advice, with friends from school, late at night, every summer"""


def texts() -> tuple[list[str], list[str]]:
    """Distinct memories, and distinct questions."""
    people, verbs, topics, contexts = (" ".join(each.split()).split(", ") for each in (PEOPLE, VERBS, TOPICS, CONTEXTS))
    random = Random(0)
    memories = ["The user's {} {} {} {}.".format(*words) for words in product(people, verbs, topics, contexts)]
    questions = ["What does my {} think of {}?".format(*words) for words in product(people, topics)]
    return random.sample(memories, MEMORIES), random.sample(questions, QUESTIONS)


def embeddings(sentences: list[str], dimensions: int) -> Any:
    """A matrix of unit vectors. For more dimensions than the model has, a random isometry maps its vectors into the
    larger space: all components are in use, and the cosines stay the same."""
    import numpy

    name = hashlib.sha256("\n".join([MODEL, *sentences]).encode()).hexdigest()[:16]
    file = REPOSITORY / ".build/embeddings" / f"{name}.npy"
    if not file.exists():
        file.parent.mkdir(parents=True, exist_ok=True)
        numpy.save(file, _run_model(sentences))
    vectors = numpy.load(file)
    if dimensions == MODEL_DIMENSIONS:
        return vectors
    basis, _ = numpy.linalg.qr(numpy.random.default_rng(0).normal(size=(dimensions, MODEL_DIMENSIONS)))
    return (vectors @ basis.T).astype("f4")


def _run_model(sentences: list[str]) -> Any:
    import numpy
    from huggingface_hub import hf_hub_download
    from onnxruntime import InferenceSession
    from tokenizers import Tokenizer

    tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json")).compile()
    session = InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"))
    sums = []
    for start in range(0, len(sentences), BATCH):
        encoded = [tokenizer.encode(each) for each in sentences[start : start + BATCH]]
        tokens = [list(each.ids)[: sum(each.attention_mask)] for each in encoded]
        ids = numpy.array(list(zip_longest(*tokens, fillvalue=PADDING))).T.astype("i8")
        mask = (ids != PADDING).astype("i8")
        states = session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": 0 * ids})[0]
        sums.append((states * mask[:, :, None]).sum(axis=1))
    vectors = numpy.concatenate(sums)
    return (vectors / numpy.linalg.norm(vectors, axis=1, keepdims=True)).astype("f4")
