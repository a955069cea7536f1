"""RaftdMemoryService with text that has no spaces, and with long histories."""

import sys

import pytest

from .adk import USER, event
from .test_adk_memory import found, workers

LANGUAGES = {
    "Chinese": (
        "我的{}在老城区。",
        "请问我的{}是什么？",
        "送货地址 护照 办公室 自行车 生日 药 猫 银行卡 手机号码 学校 医生 钥匙",
    ),
    "Japanese": (
        "私の{}は旧市街です。",
        "私の{}はどこですか？",
        "住所 パスポート 事務所 自転車 誕生日 薬 猫 カード すし 学校 医者 鍵",
    ),
    "Thai": (
        "{}ของฉันอยู่ในเมืองเก่า",
        "{}ของฉันคืออะไร",
        "หนังสือเดินทาง สำนักงาน จักรยาน วันเกิด แมว บัตร โทรศัพท์ โรงเรียน หมอ กุญแจ รถ น้ำ",
    ),
}


@pytest.mark.parametrize("language", LANGUAGES)
async def test_a_question_finds_the_memory_with_its_subject_first(node, language, random):
    statement, question, subjects = LANGUAGES[language]
    subjects = random.sample(subjects.split(), 12)
    async with workers(node.url, 1) as (service, log):
        events = [event(statement.format(subject)) for subject in subjects]
        await service.add_events_to_memory(**USER, events=events)
        for subject in subjects:
            assert (await found(service, question.format(subject)))[0] == statement.format(subject)
        assert not await found(service, "明天会下雨吗 天気予報 ฝนตก")
        # No index is stored, so this holds for the memories of earlier releases too.
        [first, *_] = (await log.read()).entries
        assert first.data.keys() == {"session", "id", "invocation", "content", "author", "timestamp"}
        assert first.data["content"] == events[0].content.model_dump(mode="json", exclude_none=True)


async def test_the_work_on_the_event_loop_does_not_grow_with_the_history(node, random):
    """Work is counted in calls of functions. Decoding one page is the most that may happen in one turn of the loop."""

    async def longest_turn(call):
        def count(frame, event, _):
            if event == "call" and frame.f_code.co_name == "_run_once":
                turns.append(0)
            turns[-1] += 1

        turns = [0]
        sys.setprofile(count)
        try:
            await call
        finally:
            sys.setprofile(None)
        return max(turns)

    async def measure(size):
        async with workers(node.url) as (writer, reader, _):
            events = [event(f"tea {random.random()}") for _ in range(size)]
            return [
                await longest_turn(writer.add_events_to_memory(**USER, events=events)),
                await longest_turn(found(reader, "tea")),
                await longest_turn(reader.add_events_to_memory(**USER, events=[event("more")])),
                await longest_turn(found(reader, "more")),
                await longest_turn(reader.delete_memory(**USER, memory_id=events[0].id)),
            ]

    for short, long in zip(await measure(2000), await measure(8000), strict=True):
        assert long < 2 * short


async def test_metadata_is_rejected(node):
    async with workers(node.url, 1) as (service, log):
        with pytest.raises(ValueError, match="custom_metadata"):
            await service.add_events_to_memory(**USER, events=[event("tea")], custom_metadata={"ttl": "60s"})
        assert await log.info() is None
