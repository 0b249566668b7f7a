"""A stand-in for a volume that is mounted over a directory that is in use."""

import shutil


def contents(folder):
    """Return everything below a directory, with the times that any change would update."""
    return {
        path.relative_to(folder): (path.is_file() and path.read_bytes(), path.stat().st_mtime_ns)
        for path in (folder, *folder.rglob("*"))
    }


def mount_copy(folder, extra_files=None):
    """Give the path to a copy of the directory. Return the original's new path, and the contents.

    The copy has the same file names, so a rename or a removal that strays into it succeeds.
    """
    volume = shutil.copytree(folder, folder.with_name(f"{folder.name}.volume"))
    for name, content in (extra_files or {}).items():
        (volume / name).write_bytes(content)
    before = contents(volume)
    hidden = folder.rename(folder.with_name(f"{folder.name}.hidden"))
    volume.rename(folder)
    return hidden, before
