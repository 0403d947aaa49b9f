"""Files of Debian's packages. A package is downloaded and unpacked, never installed: what is on this machine does not change the facts."""
import shutil
import subprocess
import tempfile
from pathlib import Path

from problem import Problem

FOLDER = Path(__file__).resolve().parent.parent / 'artifacts' / 'training' / 'debian'


def unpacked(package):
    """The folder that holds the package's files."""
    folder = FOLDER / package
    if not folder.exists():
        FOLDER.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=FOLDER) as work:
            run(['apt-get', 'download', package], work)
            run(['dpkg-deb', '--extract', next(Path(work).glob('*.deb')), 'files'], work)
            try:
                Path(work, 'files').rename(folder)
            except OSError:
                # The process of another branch may have been faster.
                if not folder.exists():
                    raise
    return folder


def run(command, folder=None, may_fail=False):
    """Its standard output."""
    if not shutil.which(command[0]):
        raise Problem(f'{command[0]} is missing. docs/guides/adapters.md lists what training needs.')
    try:
        result = subprocess.run(command, cwd=folder, capture_output=True, text=True, errors='replace', timeout=600)
    except subprocess.TimeoutExpired as fault:
        raise Problem(f'{command[0]} did not end within 10 minutes.') from fault
    if result.returncode and not may_fail:
        raise Problem(f"'{' '.join(map(str, command))}' failed: {result.stderr.strip()}")
    return result.stdout
