"""Server processes whose unexpected exit fails the test, and is recorded in artifacts/crashes."""

import shlex
import signal
import subprocess
import time
from pathlib import Path

CRASHES = Path(__file__).parents[2] / "artifacts/crashes"
CRASH_SIGNALS = {signal.SIGILL, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGSEGV}
SHELL_SIGNAL_OFFSET = 128
CHARACTERS_SHOWN = 4000

_unchecked = []


class Server(subprocess.Popen):
    """Set may_exit if the test expects it to exit, or stops it without kill(). A crash fails the test even then."""

    def __init__(self, command, log, **options):
        self.log, self.may_exit = log, False
        with log.open("a") as file:
            super().__init__(command, stdout=file, stderr=file, **options)
        _unchecked.append(self)

    def kill(self):
        if self.poll() is None:
            self.may_exit = True
            super().kill()

    def has_failed(self):
        if {-self.returncode, self.returncode - SHELL_SIGNAL_OFFSET} & CRASH_SIGNALS:
            return True
        return not self.may_exit or "Crash report for quorate" in self.log.read_text(errors="replace")

    def record(self):
        summary = f"Process {self.pid} exited with status {self.returncode}: {shlex.join(map(str, self.args))}"
        log = self.log.read_text(errors="replace")
        CRASHES.mkdir(parents=True, exist_ok=True)
        file = CRASHES / f"{time.time_ns()}.log"
        file.write_text(f"{summary}\n{log}")
        return f"{summary}\nThe whole log is in {file}. It ends with:\n{log[-CHARACTERS_SHOWN:]}"


def check_exits():
    exited = [server for server in _unchecked if server.poll() is not None]
    for server in exited:
        _unchecked.remove(server)
    reports = [server.record() for server in exited if server.has_failed()]
    assert not reports, "\n".join(reports)
