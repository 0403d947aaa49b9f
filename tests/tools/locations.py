"""Where the tools find other people's files. tests/fetch puts them there, and no tool downloads anything."""
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TEST_DATA = ROOT / "artifacts" / "test-data"


def fetched(name: str) -> Path:
    """The file of that name below the test data. If it is missing, the tool ends with exit code 2."""
    path = TEST_DATA / name
    if not path.is_file():
        print(f"{path.relative_to(ROOT)} is missing. Run tests/fetch.", file=sys.stderr)
        sys.exit(2)
    return path


def program(name: str) -> Path:
    """One of llama.cpp's programs."""
    return fetched(f"bin/{name}")
