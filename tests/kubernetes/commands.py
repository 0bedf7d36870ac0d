"""Runs programs on the node, and reads the commands of the guide."""

import re
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

ROOT = Path(__file__).parents[2]
GUIDE = ROOT / "docs/operations/kubernetes.md"
LOGS = Path("/var/log")

# This only detects a hang.
TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.5

T = TypeVar("T")


def log(text: str) -> None:
    """Appends to commands.log, with the time in UTC as in the logs of the pods."""
    with (LOGS / "commands.log").open("a") as file:
        file.write(f"{time.strftime('%T', time.gmtime())} {text.rstrip()}\n")


def attempt(*command: str | Path, stdin: str = "", folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Runs a command. `timeout` stops its children too."""
    words = [str(word) for word in command]
    return subprocess.run(["timeout", "--verbose", "--kill-after=5", str(TIMEOUT_SECONDS), *words],
                          input=stdin, cwd=folder, capture_output=True, text=True, check=False)


def run(*command: str | Path, stdin: str = "", folder: Path | None = None, quiet: bool = False) -> str:
    """Runs a command that must succeed, and returns its output."""
    line = shlex.join(map(str, command))
    if not quiet:
        log(f"$ {line}")
    done = attempt(*command, stdin=stdin, folder=folder)
    if not quiet:
        log(f"exit code {done.returncode}\n{done.stdout}{done.stderr}")
    assert done.returncode == 0, f"{line}\nexited with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout


def until(what: str, condition: Callable[[], T], seconds: float = TIMEOUT_SECONDS) -> T:
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"Timed out waiting for {what}."
        time.sleep(POLL_SECONDS)
    return result


def guide(heading: str) -> str:
    """Returns the sh blocks under a heading of the guide, as one script."""
    sections = re.split(r"^#+ ", GUIDE.read_text(), flags=re.MULTILINE)
    (section,) = (text for text in sections if text.startswith(f"{heading}\n"))
    blocks = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    assert blocks, f"{heading} has no commands"
    return "".join(blocks)
