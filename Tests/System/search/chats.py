"""Random texts in many spellings, and messages as the frameworks store them."""

import json
import re
from base64 import b64encode
from random import Random
from unicodedata import normalize

WORDS = [
    *["cat", "cats", "educate", "text", "user", "complete", "image", "checkpoint", "c++", "3.14", "a@b.org", "c:\\new"],
    *["café", "cafe", "Zürich", "Straße", "İstanbul", "Tromsø", "tromso", "Łódź", "lodz", "cœur", "Việt", "ﬁnal", "m²"],
    *["doesn't", "doesn\u2019t", "e-mail", "e\u2011mail", "hy\xadphen", "hyphen", "οδός", "ёлка", "елка", "белка"],
    *["茶壶", "红色茶壶很好", "买iPhone了", "iphone", "ガイド", "ｶﾞｲﾄﾞ", "カイト", "한국어", "국어", "किताब", "कताब"],
    *["ข้าว", "ขาว", "שָׁלוֹם", "שלום", "كِتَاب", "الكتاب", "😀", "❤\ufe0f", "❤"],
]
FULL_WIDTH = {code: code + 0xFEE0 for code in range(0x21, 0x7F)}


def spelled(random: Random, word: str) -> str:
    word = normalize(random.choice(["NFC", "NFD"]), random.choice([word, word.upper()]))
    if random.random() < 0.2:
        return word.translate(FULL_WIDTH)
    return re.sub("[壶买]", random.choice([r"\g<0>", r"**\g<0>**", r"`\g<0>`"]), word)


def sentence(random: Random, words: list[str]) -> str:
    forms = ["{} ", "{} ", " {}\n", "**{}** ", '"{}" ', "{}, ", "{}. ", "“{}”\xa0", "({})\u3000", "{}。", "_{}_ "]
    return "".join(random.choice(forms).format(spelled(random, word)) for word in words)


def text(random: Random) -> str:
    return "So " + sentence(random, random.sample(WORDS, 3))


def serialized(random: Random, said: str) -> str:
    """The text as a tool returns it."""
    data = random.choice([said, [1234567, 2345678, 3456789, said], [[{"q": said}]], {"q": json.dumps([said])}])
    if isinstance(data, str):
        return json.dumps(data)
    forms = [json.dumps(data, indent=random.choice([None, 8]))]
    if said.replace("\n", "").isprintable():
        forms.append(repr(data))
    return random.choice(["{}", "Found: {}", "```\n{}\n```"]).format(random.choice(forms))


def message(random: Random) -> tuple[object, str]:
    """The stored value, and the text in it that a search for words covers."""
    said, hidden = text(random), text(random)
    photo = b64encode(random.randbytes(600)).decode() + "/cat/"
    url = "data:image/png;base64,AA/cat/AA"
    image = {"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": "AA/cat"}}

    def claude(*content: object, **more: object) -> object:
        return {"type": "user", "cwd": hidden, "message": {"role": "user", "model": hidden, "content": content}, **more}

    def adk(*parts: object) -> object:
        return {"author": "user", "content": {"role": "user", "parts": parts}, "actions": {"state": {"text": hidden}}}

    visible = [
        said,
        {"id": hidden, "notes": [{"any": said}], "score": float("nan")},
        {"role": "user", "content": f"{said} ![]({url})"},
        {"role": "user", "content": [{"type": "input_image", "image_url": url}, {"type": "input_text", "text": said}]},
        {"role": "assistant", "status": "completed", "content": [{"type": "output_text", "text": said}]},
        {"role": "assistant", "reasoning_content": hidden, "content": said},
        {"role": "assistant", "tool_calls": [{"type": "function", "function": {"name": hidden, "arguments": said}}]},
        {"type": "function_call", "name": hidden, "arguments": json.dumps({"q": said})},
        {"type": "function_call_output", "call_id": hidden, "output": json.dumps([said, photo])},
        {"type": "function_call_output", "output": serialized(random, said)},
        {"role": "tool", "content": serialized(random, said)},
        claude({"type": "thinking", "thinking": hidden, "signature": photo}, {"type": "text", "text": said}, image),
        claude({"type": "tool_use", "name": hidden, "input": {"role": "developer", "name": said}}),
        claude({"type": "tool_result", "content": [image, {"type": "text", "text": said}]}, toolUseResult=hidden),
        adk({"text": hidden, "thought": True}, {"text": said, "thought": False, "thought_signature": hidden}),
        adk({"inline_data": {"mime_type": "image/png", "data": "AA/cat"}}, {"text": said}),
        adk({"function_response": {"id": hidden, "name": hidden, "response": {"found": said, "shot": photo}}}),
        {"type": "ai", "content": said, "additional_kwargs": {"reasoning_content": hidden}},
        {"type": "human", "data": {"type": "human", "content": said, "name": hidden}},
    ]
    invisible = [
        {"role": random.choice(["system", "developer"]), "content": [{"type": "input_text", "text": hidden}]},
        {"type": "reasoning", "summary": [{"text": hidden}], "content": [{"type": "reasoning_text", "text": hidden}]},
        {"type": random.choice(["system", "queue-operation"]), "content": hidden},
        {"type": "attachment", "attachment": {"content": hidden}},
        {"kind": "checkpoint", "at": 1, "ns": hidden, "body": "AA/cat"},
        claude({"type": "text", "text": hidden}, isMeta=True),
        claude({"type": "text", "text": f"<system-reminder>{hidden}</system-reminder>"}),
    ]
    data = random.choice(visible + invisible)
    return shuffled(random, data), said if data in visible else ""


def shuffled(random: Random, value: object) -> object:
    if isinstance(value, dict):
        return {name: shuffled(random, value[name]) for name in random.sample(list(value), len(value))}
    return [shuffled(random, each) for each in value] if isinstance(value, list | tuple) else value


def state(random: Random, title: str) -> dict[str, object]:
    other = text(random)
    return random.choice(
        [
            {"title": title, "summary": json.dumps({"custom_title": other})},
            {"title": 7, "summary": json.dumps({"cwd": other, "ai_title": title})},
            {"note": other, "summary_ts": json.dumps({"aiTitle": other, "customTitle": title})},
        ]
    )
