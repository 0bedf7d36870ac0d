"""The .NET client as `quorate lock` and `quorate watch`, in pods that know only the name of the Service."""

import json
from collections import Counter

from commands import attempt, run, until
from release import Release
from writer import PREFIX

LOCK = "job"

# The watch reconnects within seconds. This only detects that it never will.
CATCH_UP_SECONDS = 30


class DotnetClient:
    def __init__(self, release: Release) -> None:
        """Returns once the lock is held and the watch has reported a change."""
        self.release = release
        self._start("lock", LOCK)
        self._start("watch", PREFIX, "--prefix")
        self.lock_key = until("the lock", lambda: self._output("lock"))[0]
        until("the watch", self._is_watching)

    def assert_lock_kept(self) -> None:
        """The key is named after the lease, and the command never acquires the lock again."""
        self._assert_running("lock")
        assert self.release.quorate("get", f"{LOCK}/", "--prefix", "--keys-only").split() == [self.lock_key]

    def assert_watch_saw(self, keys: set[str]) -> None:
        self._assert_running("watch")
        last = f"{PREFIX}last"
        self.release.quorate("put", last, "value")
        until("the watch to catch up", lambda: last in self._output("watch"), CATCH_UP_SECONDS)
        seen = Counter(self._output("watch"))
        wrong = {key: seen[key] for key in keys if seen[key] != 1}
        assert not wrong, f"The watch did not report these puts exactly once: {wrong}"

    def _start(self, command: str, *arguments: str) -> None:
        """The pod has a member's image and restrictions, but none of its settings."""
        member = self.release.get("pod/quorate-0")["spec"]
        run("kubectl", "create", "--filename=-", stdin=json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": command},
            "spec": {
                "restartPolicy": "Never", "enableServiceLinks": False, "securityContext": member["securityContext"],
                "containers": [{
                    "name": command, "args": [command, *arguments, "--endpoints=quorate:2379"],
                    "image": member["containers"][0]["image"],
                    "securityContext": member["containers"][0]["securityContext"],
                }],
            },
        }))

    def _is_watching(self) -> bool:
        first = f"{PREFIX}first"
        self.release.quorate("put", first, "value")
        return first in self._output("watch")

    def _output(self, pod: str) -> list[str]:
        return attempt("kubectl", "logs", pod).stdout.splitlines()

    def _assert_running(self, pod: str) -> None:
        phase = self.release.get(f"pod/{pod}")["status"]["phase"]
        assert phase == "Running", f"`quorate {pod}` has exited: {self._output(pod)[-3:]}"
