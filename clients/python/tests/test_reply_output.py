"""Properties of the text that a framework's run shows and keeps."""

from collections import Counter
from itertools import count, pairwise

from raftd._adapters.conversations.output import Output
from raftd._replies.pending import merged, unstored_text

ROUNDS = 1000


class Reader:
    def __init__(self):
        self.output = Output()
        self.pieces = []
        self.resets = 0

    def take(self):
        needs_reset, pieces = self.output.take()
        assert all(pieces)
        self.resets += needs_reset and bool(self.pieces)
        self.pieces = pieces if needs_reset else self.pieces + pieces

    def play(self, events, random):
        for name, *arguments in events:
            getattr(self.output, name)(*arguments)
            if random.random() < 0.8:
                self.take()
        self.take()

    def check(self, items):
        """Activities may arrive in another order than the stored one."""
        assert "".join(texts(self.pieces)) == shown(items)
        assert calls(self.pieces) == calls(items)


def texts(items):
    return [each for each in items if isinstance(each, str)]


def calls(items):
    return Counter(each["call"] for each in items if isinstance(each, dict))


def shown(items):
    """The text of these messages if each arrives whole."""
    output = Output()
    output.reconcile(texts(items))
    return "".join(output.take()[1])


def any_text(random):
    return "".join(random.choices(["a", "b", " ", "\n", "x" * 5000], [40, 20, 10, 10, 1], k=random.randint(1, 4)))


def any_items(random):
    return [random.choice([any_text(random)] * 2 + [{"call": random.randrange(3)}]) for _ in range(random.randrange(6))]


def stream_of(items, random):
    """The items begin in their order, and overlap."""
    events = []
    first = -1
    for id, item in enumerate(items):
        own = [("add", item)]
        if isinstance(item, str):
            cut = random.randint(1, len(item))
            start, rest, whole = ("extend", id, item[:cut]), ("extend", id, item[cut:]), ("complete", id, item)
            own = random.choice([[whole], [start], [start, whole], [start, rest, ("complete", id), whole]])
        place = first = random.randint(first + 1, len(events))
        for event in own:
            events.insert(place, event)
            place = random.randint(place + 1, len(events))
    return events


def test_messages_are_whole_and_apart(random):
    assert shown(["a", "", "b"]) == "a\n\nb"
    for _ in range(ROUNDS):
        messages = texts(any_items(random))
        assert shown(messages).split() == " ".join(messages).split()


def test_a_right_stream_needs_no_reset(random):
    for _ in range(ROUNDS):
        earlier, items = any_items(random), any_items(random)
        events = stream_of(items, random)
        events = events[: random.choice([None, random.randint(0, len(events))])]
        reader = Reader()
        reader.play([("reconcile", earlier), *events, ("reconcile", earlier + items)], random)
        reader.check(earlier + items)
        assert not reader.resets


def test_any_stream_ends_with_the_reconciled_items(random):
    for _ in range(ROUNDS):
        reader = Reader()
        items = any_items(random)
        events = stream_of(random.choice([items, items[::-1], any_items(random)]), random)
        for _ in range(random.randrange(4)):
            id, text = random.randrange(6), random.choice(["", any_text(random)])
            noise = [("extend", id, text), ("complete", id, text), ("complete", id), ("reconcile", any_items(random))]
            events.insert(random.randint(0, len(events)), random.choice(noise))
        reader.play([*events, ("reconcile", items)], random)
        reader.check(items)


def test_a_partial_text_has_exactly_the_unstored_words(random):
    def message():
        words = [f"{next(numbers)}." + random.choice(gaps) for _ in range(random.randint(1, 4))]
        return random.choice(["", *gaps]) + "".join(words).rstrip() + random.choice(["", *gaps])

    def shares_a_paragraph(first, second):
        gap = shown([first, second])[len(first.rstrip()) : -len(second.lstrip())]
        return first not in stored and second in stored and "\n\n" not in gap

    numbers = count(100_000)
    gaps = [" ", "\n", "\n\n", "\n\n\n", "\n\n    "]
    for _ in range(ROUNDS):
        messages = [message() for _ in range(random.randint(1, 4))]
        stored = random.sample(messages, random.randint(0, len(messages)))
        text = shown(messages)
        text = text[: random.choice([len(text), *(place + 1 for place, each in enumerate(text) if each == ".")])]
        kept = unstored_text(text, stored)
        unstored = [word for word in text.split() if word not in "".join(stored)]
        assert [word for word in kept.split() if word in unstored] == unstored
        if not any(shares_a_paragraph(*pair) for pair in pairwise(messages)):
            assert kept.split() == unstored, (text, stored)
        assert all(each.strip() in kept for each in messages if each not in stored and each in text)


def test_a_partial_text_may_resemble_a_stored_one():
    assert unstored_text("Yes\n\nYes\n\nYes and", ["Yes", "Yes"]) == "Yes and"
    assert unstored_text("Yesterday", ["Yes"]) == "Yesterday"
    assert unstored_text("Then I", ["I agree"]) == "Then I"
    assert unstored_text("It is OK to go", ["OK"]) == "It is OK to go"


def test_merging_keeps_each_question_once(random):
    for _ in range(ROUNDS):
        started, given = ([(random.choice("abc"), kind, n) for n in range(random.randrange(5))] for kind in "sg")
        result = merged(started, given, lambda each: each[0])
        assert [each for each in result if each in started] == started
        assert [each for each in result if each in given] == [each for each in given if each in result]
        counts = [Counter(each[0] for each in messages) for messages in (started, given, result)]
        assert counts[0] | counts[1] == counts[2]


def test_merging_keeps_the_context_before_the_question():
    assert merged(["YES"], ["yes", "sure?", "yes"], str.lower) == ["yes", "sure?", "YES"]
