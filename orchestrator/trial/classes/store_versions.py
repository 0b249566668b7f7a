"""Which of a student's files are versions of a store, and which are only modules of one."""

import re
from collections.abc import Sequence
from typing import Final

from orchestrator.trial.classes.submitted_files import FileKind, SubmittedFile
from orchestrator.trial.store.recognition import is_store, started_class

_NODE_CLASS: Final = re.compile(r"(?m)^class +Node\b")


def store_versions(files: Sequence[SubmittedFile]) -> list[SubmittedFile]:
    """Return the distinct stores to grade. The untouched skeleton counts only if there is no other."""
    stores = [file for file in files if file.kind is FileKind.ANSWERS]
    started = [file for file in stores if started_class(file.code)]
    entries = [
        file
        for file in stores
        if file in started
        or (_NODE_CLASS.search(file.code) and not (started and is_imported(file, files)))
    ]
    skeletons = [file for file in files if is_store(file.code) and started_class(file.code)]
    # Equal files in two folders may import different modules.
    distinct: dict[tuple[str, frozenset[str]], SubmittedFile] = {}
    for file in entries or stores or skeletons:
        modules = (other.code for other in files if other.path.is_relative_to(file.path.parent))
        distinct.setdefault((file.code, frozenset(modules)), file)
    return list(distinct.values())


def helper_modules(files: Sequence[SubmittedFile]) -> list[SubmittedFile]:
    """Return the files outside the students' folders that are modules, and not a student's store."""
    versions = store_versions(files)
    return [
        file
        for file in files
        if file not in versions
        and (file.kind is FileKind.NO_ANSWERS or len(versions) == 1)
        and is_imported(file, files)
    ]


def is_imported(module: SubmittedFile, files: Sequence[SubmittedFile]) -> bool:
    """Return whether another of the files has an import statement with a module's name."""
    name = module.path.stem
    statement = re.compile(rf"(?m)^[ \t]*(from|import) [^#\n]*\b{re.escape(name)}\b")
    texts = (file.code for file in files if file != module and name in file.code)
    return bool(module.code) and any(map(statement.search, texts))
