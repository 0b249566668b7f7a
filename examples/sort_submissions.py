"""Sort a download of Canvas, Blackboard or Moodle into one folder for each student.

    python sort_submissions.py canvas download.zip submissions

It only copies, and overwrites nothing. It names each file that it has not copied, and then exits
with 1. docs/how-to/grade-submissions.md shows how to grade the folders.
"""

import argparse
import re
import sys
import unicodedata
import zipfile
import zlib
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import IO, NamedTuple

MAX_FILE_BYTES = 256 << 20
LEFT_BY_TOOLS = re.compile(r"(^|/)(__MACOSX/|\._|\.DS_Store$|Thumbs\.db$)")
COPY_ERRORS = (OSError, ValueError, EOFError, RuntimeError, zipfile.BadZipFile, zlib.error)


class Source(NamedTuple):
    """A file of the download, with its path inside the download."""

    path: str
    open: Callable[[], IO[bytes]]


def canvas(path: str) -> Path | None:
    """Turn ``kingada_LATE_5101_88001_a.py`` into ``kingada_5101/a.py``."""
    student = r"(?:LATE_)?anon_[^_]+|.*?_\d+"
    match = re.fullmatch(rf"({student})_(?:\d+_(.+)|(text\.html|link\.html))", Path(path).name)
    if not match:
        return None
    return Path(re.sub(r"(^|_)LATE_", r"\1", match[1]), match[2] or match[3])


def blackboard(path: str) -> Path | None:
    """Turn ``HW_ada_attempt_DATE_a.py`` into ``HW_ada/attempt_DATE/a.py``."""
    match = re.fullmatch(r"(.+?)_(attempt_\d{4}(?:-\d\d){5})(?:_(.+)|\.txt)", Path(path).name)
    if not match:
        return None
    student, attempt, name = match.groups()
    # The file without a name of its own is Blackboard's receipt.
    return Path(student, attempt, name or f"{attempt}.txt")


def moodle(path: str) -> Path | None:
    """Turn ``Ada King_41_assignsubmission_file/a.py`` into ``Ada King_41/a.py``."""
    match = re.search(r"([^/]+?)_assignsubmission_[a-z0-9]+(?:_?/+|_)(.+)", path)
    return Path(match[1], match[2]) if match else None


PLATFORMS = {"canvas": canvas, "blackboard": blackboard, "moodle": moodle}


def open_binary(path: Path) -> IO[bytes]:
    """Open a file for reading."""
    return path.open("rb")


def files_in_folder(folder: Path) -> list[Source]:
    """List the files of an unpacked download."""
    files = []
    for path in sorted(folder.iterdir()):
        if path.is_dir() and not path.is_symlink():
            files += [Source(f"{path.name}/{name}", read) for name, read in files_in_folder(path)]
        else:
            files.append(Source(path.name, partial(open_binary, path)))
    return files


def files_in_archive(archive: zipfile.ZipFile) -> list[Source]:
    """List the files of a ZIP archive."""
    files = []
    for member in archive.infolist():
        path = member.filename.replace("\\", "/")
        # Many archivers write UTF-8 without marking it, and Python then assumes code page 437.
        with suppress(UnicodeError):
            path = path.encode("cp437").decode("utf-8")
        if not path.endswith("/"):
            files.append(Source(path, partial(archive.open, member)))
    return files


def without_version_numbers(targets: Iterable[Path]) -> dict[Path, Path]:
    """Map ``helpers-1.py``, as Canvas calls a resubmitted file, to a name that can be imported.

    A file keeps its number if the student has another version of it.
    """
    originals = {path: Path(re.sub(r"(?<=\w)-\d+\.py$", ".py", str(path))) for path in targets}
    version_counts = Counter(originals.values())
    return {path: plain for path, plain in originals.items() if version_counts[plain] == 1}


def copy(source: Source, target: Path) -> None:
    """Copy a file, unless an earlier run has done so."""
    with source.open() as file:
        content = file.read(MAX_FILE_BYTES + 1)
    if len(content) > MAX_FILE_BYTES:
        raise ValueError(f"it is larger than {MAX_FILE_BYTES >> 20} MiB")
    if not target.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        with target.open("xb") as file:
            file.write(content)
    elif target.read_bytes() != content:
        raise ValueError(f"{target} exists with other content")


def printable(text: str) -> str:
    """Escape the control characters in a text, with which a file's name could rewrite the screen."""
    return "".join(sign if sign.isprintable() else ascii(sign)[1:-1] for sign in text)


def sort(sources: list[Source], platform: str, folder: Path) -> int:
    """Copy each file into its student's folder, and return the exit code."""
    targets = {}
    problems = []
    for source in sources:
        if LEFT_BY_TOOLS.search(source.path):
            continue
        # macOS may store an accented letter as two characters.
        target = PLATFORMS[platform](unicodedata.normalize("NFC", source.path))
        # The grader skips a hidden folder, and ".." would lead out of the student's folder.
        if target is None or str(target).startswith(".") or ".." in target.parts:
            problems.append(f"{source.path}: not a file name of {platform.title()}")
        else:
            targets[source] = target
    renamed = without_version_numbers(targets.values()) if platform == "canvas" else {}
    students = []
    for source, numbered in targets.items():
        target = renamed.get(numbered, numbered)
        try:
            copy(source, folder / target)
        except COPY_ERRORS as error:
            problems.append(f"{source.path}: {error}")
            continue
        students.append(target.parts[0])
        if target != numbered:
            print(printable(f"Renamed {numbered} to {target.name}"), file=sys.stderr)
    summary = f"Sorted into {folder}. Students: {len(set(students))}. Files: {len(students)}."
    print(printable(summary))
    if problems:
        print("Not copied:", *map(printable, problems), sep="\n  ", file=sys.stderr)
        print("Copy each file that counts into its student's folder yourself.", file=sys.stderr)
    return 1 if problems else 0


def main() -> int:
    """Sort the download that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("platform", type=str.lower, choices=PLATFORMS)
    parser.add_argument("download", type=Path, help="the ZIP archive, or its unpacked folder")
    parser.add_argument("folder", type=Path, help="where to create the students' folders")
    arguments = parser.parse_args()
    download = arguments.download
    folder = arguments.folder
    if folder.resolve().is_relative_to(download.resolve()):
        problem = f"{folder} would be part of the download. Give a folder outside {download}."
        parser.error(printable(problem))
    try:
        if download.is_dir():
            return sort(files_in_folder(download), arguments.platform, folder)
        with zipfile.ZipFile(download) as archive:
            return sort(files_in_archive(archive), arguments.platform, folder)
    except (OSError, zipfile.BadZipFile) as error:
        parser.error(printable(f"cannot read {download}: {error}. Give a ZIP archive or a folder."))


if __name__ == "__main__":
    sys.exit(main())
