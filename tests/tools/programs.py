"""Puts Dapr and llama.cpp's programs into the folder bin of the test data, for tests/fetch. An installed program gets a link."""
import lzma
import os
import platform
import re
import shutil
import tempfile
from pathlib import Path

from downloads import DOWNLOAD_SECONDS, FetchError, checked, download, member, run, save

DAPR = ("daprd", "placement", "scheduler")
DAPR_RELEASE, OLDEST_DAPR = "https://github.com/dapr/dapr/releases/download/v1.16.0", (1, 16)

LLAMA = ("llama-server", "llama-quantize", "test-llama-archs")
# They come with their own C library, so that the system stays as it is.
PACKAGES = ("llama.cpp-tools", "llama.cpp-tools-extra", "llama.cpp-tests", "libllama0", "libggml0",
            "libc6", "libstdc++6", "libgomp1", "libgcc-s1", "libssl3t64", "libzstd1", "zlib1g")


def on_path(own: Path) -> list[Path]:
    return [Path(folder).absolute() for folder in os.get_exec_path() if Path(folder).resolve() != own.resolve()]


def link(own: Path, installed: Path) -> None:
    own.mkdir(parents=True, exist_ok=True)
    (own / installed.name).unlink(missing_ok=True)
    (own / installed.name).symlink_to(installed)
    print(f"Using {installed}")


def has_dapr(folder: Path) -> bool:
    if not all(os.access(folder / name, os.X_OK) for name in DAPR):
        return False
    try:
        version = re.match(r"v?(\d+)\.(\d+)", run([str(folder / "daprd"), "--version"], folder, 60))
    except (FetchError, OSError):
        return False
    return version is not None and (int(version[1]), int(version[2])) >= OLDEST_DAPR


def get_dapr(data: Path, copies: Path) -> None:
    own = data / "bin"
    if has_dapr(own):
        return
    installed = next(filter(has_dapr, [*on_path(own), Path.home() / ".dapr" / "bin"]), None)
    processor = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
    target = f"{platform.system().lower()}_{processor}"
    for name in DAPR:
        if installed:
            link(own, installed / name)
        elif target == "linux_amd64" and (copy := copies / "dapr" / f"{name}.xz").is_file():
            sums = {line.split()[1]: line.split()[0] for line in copy.with_name("SHA256SUMS").read_text().splitlines()}
            save(own / name, checked(lzma.decompress(copy.read_bytes()), sums[name], str(copy)), 0o755)
        else:
            print(f"Getting {name}", flush=True)
            address = f"{DAPR_RELEASE}/{name}_{target}.tar.gz"
            # The checksum is the one that Dapr publishes beside the archive.
            sha256 = download(f"{address}.sha256")[:64].decode(errors="replace")
            save(own / name, member(checked(download(address), sha256, address), name), 0o755)


def get_llama(data: Path) -> None:
    own = data / "bin"
    for name in LLAMA:
        if not (own / name).exists() and (installed := shutil.which(name, path=os.pathsep.join(map(str, on_path(own))))):
            link(own, Path(installed))
    # The other two serve one part of tests/full and one benchmark, and must be of the server's version.
    if (own / LLAMA[0]).exists():
        return
    print("Getting llama.cpp from Debian sid", flush=True)
    root = data / "llama.cpp"
    unpack_from_sid(root)
    loader = next(root.glob("usr/lib/*/ld-linux*"))
    # ggml looks for each processor's kernels in a system folder, and beside the running program, which is the loader.
    for kernels in loader.parent.glob("ggml/*/*.so"):
        kernels.rename(loader.parent / kernels.name)
    libraries = f"$root/{loader.parent.relative_to(root)}"
    for name in reversed(LLAMA):
        program = next(file for folder in ("bin", "libexec") for file in root.glob(f"usr/{folder}/**/{name}")).relative_to(root)
        script = ['#!/bin/sh', 'root=$(dirname "$0")/../llama.cpp',
                  f'exec "{libraries}/{loader.name}" --library-path "{libraries}:{libraries}/llama" "$root/{program}" "$@"', '']
        save(own / name, "\n".join(script).encode(), 0o755)


def unpack_from_sid(root: Path) -> None:
    """Takes today's packages, because sid keeps no older ones. apt checks them against Debian's signed checksums."""
    sources = [file.read_text() for file in Path("/etc/apt").glob("sources.list*/*") if file.is_file()]
    sources += [file.read_text() for file in Path("/etc/apt").glob("sources.list")]
    if not (mirror := re.search(r"^[^#\n]*?(https?://\S+/debian)/?(\s|$)", "\n".join(sources), re.MULTILINE)):
        raise FetchError("This system has no Debian mirror. Install llama.cpp 0.7 or newer, so that llama-server is on the PATH.")
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        for folder in ("lists/partial", "archives/partial"):
            (work / folder).mkdir(parents=True)
        (work / "sid.list").write_text(f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror[1]} sid main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::sourcelist={work}/sid.list", "-oDir::Etc::sourceparts=-", f"-oDir::State::Lists={work}/lists",
               f"-oDir::Cache={work}", "-oAPT::Sandbox::User=root"]
        run([*apt, "update"], work, DOWNLOAD_SECONDS)
        run([*apt, "download", *PACKAGES], work, DOWNLOAD_SECONDS)
        for package in work.glob("*.deb"):
            run(["dpkg", "-x", str(package), str(root)], work, DOWNLOAD_SECONDS)
