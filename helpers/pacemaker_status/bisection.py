"""The search for the repairs that one resource needs. It runs no simulation itself, but asks for their results."""
from typing import FrozenSet, Generator, Iterable, List, NamedTuple, Optional, Sequence, Set

# One of the first few repairs usually helps, so the search tries prefixes of these lengths first.
SHORT_PREFIX_LENGTHS = (1, 8)


class Experiment(NamedTuple):
    """The question whether a resource would be serving after some repairs, which are identified by their index."""

    applied: FrozenSet[int]
    # The repairs that can affect the resource, including `applied`. A simulation may apply any others as well.
    relevant: FrozenSet[int]

    def is_answered_by(self, simulated_repairs: FrozenSet[int]) -> bool:
        """Returns whether a simulation with these repairs answers the question."""
        return self.applied <= simulated_repairs and len(simulated_repairs & self.relevant) == len(self.applied)


# Yields experiments, is sent whether the resource would be serving, and returns the required repairs or None.
RepairSearch = Generator[Experiment, bool, Optional[List[int]]]


def combine_experiments(experiments: Iterable[Experiment]) -> Set[int]:
    """Returns the repairs for one simulation that answers the first experiment, and as many others as possible."""
    applied: Set[int] = set()
    withheld: Set[int] = set()
    for experiment in experiments:
        unwanted = experiment.relevant - experiment.applied
        if withheld.isdisjoint(experiment.applied) and applied.isdisjoint(unwanted):
            applied |= experiment.applied
            withheld |= unwanted
    return applied


def bisect_repairs(candidates: Sequence[int]) -> RepairSearch:
    """Finds the candidates that a resource which is not serving needs, usually one. Returns None if none help.

    A binary search finds the shortest prefix of the candidates that helps. The last repair of that prefix is required. If
    it is not sufficient by itself, the search is repeated on the repairs before it.
    """
    required: List[int] = []
    relevant, remaining_count = frozenset(candidates), len(candidates)

    def try_prefix(length: int) -> Experiment:
        return Experiment(frozenset([*candidates[:length], *required]), relevant)

    while not required or not (yield try_prefix(0)):
        short_lengths = [length for length in SHORT_PREFIX_LENGTHS if length < remaining_count]
        # In rare cases a shorter prefix helps although the whole list does not, so the halves are tried too.
        halves = [remaining_count >> shift for shift in range(remaining_count.bit_length())]
        for sufficient in short_lengths + halves:
            if (yield try_prefix(sufficient)):
                break
        else:
            return None
        insufficient = max(length for length in [0, *short_lengths] if length < sufficient)
        while sufficient - insufficient > 1:
            middle = (insufficient + sufficient) // 2
            if (yield try_prefix(middle)):
                sufficient = middle
            else:
                insufficient = middle
        remaining_count = sufficient - 1
        required.append(candidates[remaining_count])
    return required


def search_required_repairs(relevant: Sequence[int], kinds: List[str]) -> RepairSearch:
    """Searches the relevant repairs, and then all of them if the result is doubtful. `kinds` has the kind of each repair.

    A deliberate setting raises no alert, so it must not be reported while the repair of any fault would help, even one
    that seems unrelated.
    """
    required = yield from bisect_repairs(relevant)
    everything = range(len(kinds))
    if len(relevant) == len(kinds):
        return required
    if required:
        earlier = frozenset(range(kinds.index(kinds[required[0]])))
        if earlier.issubset(relevant) or not (yield Experiment(earlier, frozenset(everything))):
            return required
    return (yield from bisect_repairs(everything))
