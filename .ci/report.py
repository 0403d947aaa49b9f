#!/usr/bin/env python3
"""Sums up the result files in a folder. The last line is "N passed, N failed".

A skip counts as failed unless .ci/known-skips has its reason."""
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

TRX = "{http://microsoft.com/schemas/VisualStudio/TeamTest/2010}"
SLOWEST, MAX_FAILURES, MAX_CHARACTERS = 15, 20, 1500
HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Tests:
    passed: list[ElementTree.Element]
    skipped: list[ElementTree.Element]
    failed: list[ElementTree.Element]

    @property
    def is_skipped(self) -> bool:
        """Whether none ran, or one was left out for a reason that this machine could mend."""
        return bool(self.skipped) and not (self.passed and all(map(is_known_skip, self.skipped)))

    def print_failures(self) -> None:
        for result in self.failed[:MAX_FAILURES]:
            what = "Skipped for a reason that is not in .ci/known-skips" if result.get("outcome") == "NotExecuted" else "Failed"
            trace = (result.findtext(f".//{TRX}StackTrace") or "")[:MAX_CHARACTERS]
            print(f"== {what}: {result.get('testName')}\n{shortened(said(result))}\n{trace}", flush=True)


def is_known_skip(result: ElementTree.Element) -> bool:
    lines = (HERE / "known-skips").read_text().splitlines()
    return said(result).startswith(tuple(line for line in lines if line and not line.startswith("#")))


def read(folder: Path, allows_skips: bool = False) -> Tests:
    tests = Tests([], [], [])
    for file in sorted(folder.glob("*.trx")):
        for result in ElementTree.parse(file).iter(f"{TRX}UnitTestResult"):
            if result.get("outcome") == "Passed":
                tests.passed.append(result)
            elif result.get("outcome") == "NotExecuted" and (allows_skips or is_known_skip(result)):
                tests.skipped.append(result)
            else:
                tests.failed.append(result)
    return tests


def seconds(result: ElementTree.Element) -> float:
    hours, minutes, rest = result.get("duration", "0:0:0").split(":")
    return int(hours) * 3600 + int(minutes) * 60 + float(rest)


def said(result: ElementTree.Element) -> str:
    return (result.findtext(f".//{TRX}Message") or "").strip()


def shortened(text: str) -> str:
    """A message that quotes a program's output has the cause at its end."""
    if len(text) <= 2 * MAX_CHARACTERS:
        return text
    return f"{text[:MAX_CHARACTERS // 2]}\n[...]\n{text[-3 * MAX_CHARACTERS // 2:]}"


def main(folder: Path, failed_steps: list[str]) -> int:
    tests = read(folder)
    print("== The slowest tests")
    for result in sorted(tests.passed, key=seconds, reverse=True)[:SLOWEST]:
        print(f"{seconds(result):5.0f} s  {result.get('testName', '')[:170]}")
    print(f"== Skipped for a known reason: {len(tests.skipped)}")
    for reason, count in Counter(map(said, tests.skipped)).most_common():
        print(f"{count:5}  {reason[:170]}")
    tests.print_failures()
    for step in failed_steps:
        print(f"== This step failed: {step}")
    # A build that fails, or a test run that crashes, leaves no failed test.
    failures = len(tests.failed) or len(failed_steps) or int(not tests.passed)
    print(f"{len(tests.passed)} passed, {failures} failed")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
