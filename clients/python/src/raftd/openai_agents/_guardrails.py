"""Which text must wait for a guardrail before readers get it."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from agents import Agent, RunResultStreaming

from .._adapters.conversations.output import Item
from .._adapters.conversations.run import Run
from ._state import setting

NOTE = "is_guarded"


@dataclass(frozen=True)
class Guardrails:
    run: Run
    options: Mapping[str, Any]
    show_unchecked: bool

    def holds_text_of(self, agent: Agent[Any]) -> bool:
        """Any message may turn out to be the answer, or contain what the answer is blocked for."""
        return not self.show_unchecked and bool(self._of(agent, "output_guardrails"))

    def holds_output(self, agent: Agent[Any], result: RunResultStreaming) -> bool:
        """Whether the input guardrails of a new run of this agent, which run beside the model, are yet to pass."""
        passed = sum(not each.output.tripwire_triggered for each in result.input_guardrail_results)
        return not self.show_unchecked and passed < len(self._of(agent, "input_guardrails"))

    def have_accepted(self, result: RunResultStreaming) -> bool:
        """The answer."""
        passed = sum(not each.output.tripwire_triggered for each in result.output_guardrail_results)
        return passed >= len(self._of(result.current_agent, "output_guardrails"))

    async def note_turn(self, agent: Agent[Any]) -> None:
        """Call it before the agent's text is recorded, so that a rerun holds that too."""
        if self.holds_text_of(agent) and NOTE not in self.run.notes:
            await self.run.remember(**{NOTE: True})

    def before_verdict(self, items: list[Item]) -> list[Item]:
        """What readers may get of a run that has neither paused nor finished."""
        return [each for each in items if not (isinstance(each, str) and NOTE in self.run.notes)]

    def _of(self, agent: Agent[Any], kind: str) -> list[Any]:
        return [*getattr(agent, kind), *(setting(self.options, kind) or [])]
