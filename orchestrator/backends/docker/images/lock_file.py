"""The entries of a lock file that apply inside an image.

`pip download` evaluates markers for the Python that runs it, even with ``--python-version``. A host
with Python 3.15 would then skip a package that an image with 3.14 needs.
"""

from packaging.requirements import Requirement


def requirements_for(lock: str, python: str, machine: str) -> str:
    """Return the entries for an image, with their hashes and without their markers.

    Args:
        lock: The text of a lock file.
        python: The version of the image's Python, such as ``3.14``.
        machine: The image's CPU architecture, such as ``x86_64``.
    """
    image = {
        "os_name": "posix",
        "platform_machine": machine,
        "platform_system": "Linux",
        "python_full_version": f"{python}.0",
        "python_version": python,
        "sys_platform": "linux",
    }
    entries: list[str] = []
    for line in lock.replace("\\\n", "").splitlines():
        pin, separator, hashes = line.partition("#")[0].partition("--hash")
        if not pin.strip():
            continue
        requirement = Requirement(pin)
        if requirement.marker is None or requirement.marker.evaluate(image):
            entries.append(f"{requirement.name}{requirement.specifier} {separator}{hashes}\n")
    return "".join(entries)
