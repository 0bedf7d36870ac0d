"""The Helm release `quorate` in a namespace of its own."""

import json
from pathlib import Path
from typing import Any

from commands import LOGS, ROOT, attempt, guide, log, run, until
from volumes import provide_volumes

SELECTOR = "--selector=app.kubernetes.io/name=quorate"

# Five members, and one replacement.
VOLUMES_MAX = 6


class Release:
    def __init__(self, namespace: str, folder: Path) -> None:
        """The namespace becomes kubectl's current one. The guide's commands run in the folder."""
        self.namespace, self.folder = namespace, folder
        self.use_chart(ROOT / "deploy")
        provide_volumes(VOLUMES_MAX)
        run("kubectl", "create", "namespace", namespace)
        run("kubectl", "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        run("kubectl", "config", "set-context", "--current", f"--namespace={namespace}")

    def use_chart(self, deploy: Path) -> None:
        (self.folder / "deploy").unlink(missing_ok=True)
        (self.folder / "deploy").symlink_to(deploy)

    def shell(self, script: str) -> str:
        return run("bash", "-e", "-c", script, folder=self.folder)

    def follow(self, *headings: str) -> None:
        for heading in headings:
            self.shell(guide(heading))

    def install(self, **values: object) -> None:
        (self.folder / "values.yaml").write_text(json.dumps(values))
        self.follow("Installing")

    def quorate(self, *arguments: str, pod: str = "quorate-0") -> str:
        return run("kubectl", "exec", pod, "--", "quorate", *arguments)

    def get(self, *what: str) -> dict[str, Any]:
        return json.loads(run("kubectl", "get", *what, "--output=json", quiet=True))

    def ids(self, kind: str) -> set[str]:
        """A pod or claim that is created again under its name has a new UID."""
        return {item["metadata"]["uid"] for item in self.get(kind, SELECTOR)["items"]}

    def service_address(self) -> str:
        return self.get("service/quorate")["spec"]["clusterIP"]

    def evict(self, pod: str) -> None:
        """Like `kubectl drain`, this waits only while the PodDisruptionBudget forbids the eviction."""
        path = f"/api/v1/namespaces/{self.namespace}/pods/{pod}/eviction"
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})

        def is_accepted() -> bool:
            done = attempt("kubectl", "create", "--raw", path, "--filename=-", stdin=eviction)
            assert done.returncode == 0 or "disruption budget" in done.stderr, done.stderr
            return done.returncode == 0

        until(f"the eviction of {pod}", is_accepted)
        log(f"evicted {pod}")

    def await_new_pods(self, old_ids: set[str]) -> None:
        def are_ready() -> bool:
            pods = self.get("pods", SELECTOR)["items"]
            return len(pods) == len(old_ids) and all(
                pod["metadata"]["uid"] not in old_ids and is_ready(pod) for pod in pods)

        until("new pods that are ready", are_ready)

    def assert_voters(self, count: int) -> None:
        members = json.loads(self.quorate("member", "list", "--write-out=json"))["members"]
        assert sorted(member["name"] for member in members) == [f"quorate-{number}" for number in range(count)]
        assert not any(member.get("isLearner") for member in members), members

    def restarted_containers(self) -> list[Path]:
        """The kubelet numbers the logs of a container from 0, so this includes pods that no longer exist."""
        return list(LOGS.glob(f"all-pods/{self.namespace}_*/*/1.log"))

    def crashed_containers(self) -> list[Path]:
        files = LOGS.glob(f"all-pods/{self.namespace}_*/*/*.log")
        return [file for file in files if "Crash report for quorate" in file.read_text(errors="replace")]

    def delete(self) -> None:
        run("kubectl", "get", "pods,persistentvolumeclaims,events", "--output=wide")
        run("kubectl", "delete", "statefulsets,pods", "--all", "--wait=false")
        run("kubectl", "delete", "namespace", self.namespace, "--wait=false")


def is_ready(pod: dict[str, Any]) -> bool:
    return any(each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", []))
