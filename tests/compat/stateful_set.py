"""Simulates kubectl, Helm's releases and the StatefulSet controller. The real helm renders the chart."""

import shlex
import shutil
import signal
import socket
import subprocess
import time

from chart import NAMESPACE, by_kind, render
from cluster import PATIENCE, until
from containers import ROOT
from pod import Pod

# kubectl and helm send their arguments to the test, and run the command line that they get back.
PROGRAMS = r"""
PATH=$PWD/bin:$PATH
call() { { printf '%s\1' "$@"; printf '\0'; } >&"$socket"; read -r -d '' -u "$socket" reply || exit; eval "$reply"; }
kubectl() { call kubectl "$@"; }
helm() { call helm "$@"; }
"""


class StatefulSet:
    def __init__(self, network):
        self.network, self.spec, self.selector, self.values = network, None, None, []
        self.pods, self.config_maps, self.secrets, self.deleted_claims = {}, {}, {}, set()

    def run(self, script):
        """Runs a bash script that calls kubectl and helm."""
        ours, theirs = socket.socketpair()
        with theirs:
            shell = subprocess.Popen(
                ["bash", "-ec", f"socket={theirs.fileno()}{PROGRAMS}{script}"],
                pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL, cwd=self.network.folder)
        deadline, request = time.monotonic() + 4 * PATIENCE, b""
        with shell, ours:
            while received := ours.recv(4096):
                assert time.monotonic() < deadline, f"the script does not finish:\n{script}"
                request += received
                if request.endswith(b"\0"):
                    program, *arguments = request.decode().split("\1")[:-1]
                    ours.sendall(f"{getattr(self, program)(arguments)}\0".encode())
                    request = b""
        assert shell.returncode == 0, script

    def helm(self, arguments):
        match arguments:
            case ["install", "quorate", "deploy/helm/quorate", *values]:
                self.values = values
            case ["upgrade", "quorate", "deploy/helm/quorate", "--reset-then-reuse-values", *values]:
                self.values += values
            case _:
                raise NotImplementedError(f"helm {shlex.join(arguments)}")
        self.apply(render(*self.values, folder=self.network.folder))
        return "true"

    def kubectl(self, arguments):
        match arguments:
            case ["exec", "-i", pod, *rest]:
                return self.exec(pod, rest)
            case ["exec", pod, *rest]:
                return f"{self.exec(pod, rest)} < /dev/null"
            case ["get", "pods", "-l", self.selector, "-o", "name"]:
                return shlex.join(["printf", r"pod/%s\n", *self.pods])
            case ["apply", "-f", file]:
                self.apply((ROOT / file).read_text())
            case ["rollout", "status", "statefulset/quorate"]:
                self.roll()
            case ["create", "secret", "generic", name, *flags]:
                files = (flag.removeprefix("--from-file=").split("=") for flag in flags)
                self.secrets[name] = {key: (self.network.folder / file).read_text() for key, file in files}
            case ["create", "configmap", name, literal]:
                self.config_maps[name] = dict([literal.removeprefix("--from-literal=").split("=")])
            case ["delete", "configmap", name]:
                del self.config_maps[name]
            case ["delete", "pvc", claim, "--wait=false"]:
                self.deleted_claims.add(claim)
            case ["delete", "pod", name]:
                self.recreate(name)
            case ["delete", "pods", "-l", self.selector]:
                self.recreate(*self.pods)
            case _:
                raise NotImplementedError(f"kubectl {shlex.join(arguments)}")
        return "true"

    def exec(self, name, arguments):
        pod = self.pods[name.removeprefix("pod/")]
        assert pod.running == (arguments[1] if arguments[0] == "-c" else "quorate")
        assert pod.process.poll() is None, pod.log()[-2000:]
        return shlex.join(pod.inside(*arguments[arguments.index("--") + 1:]))

    def apply(self, manifests, replicas=None):
        """Running pods keep their spec until they are deleted, or until the script waits for the rollout."""
        self.spec = by_kind(manifests)["StatefulSet"]["spec"]
        (self.selector,) = (f"{name}={value}" for name, value in self.spec["selector"]["matchLabels"].items())
        self.scale(replicas or self.spec["replicas"])

    def scale(self, replicas):
        for index in range(replicas, len(self.pods)):
            self.delete(f"quorate-{index}")
        for index in range(len(self.pods), replicas):
            self.create(f"quorate-{index}")

    def roll(self):
        for name in sorted(self.pods, reverse=True):
            if self.pods[name].spec != self.spec["template"]["spec"]:
                self.recreate(name)
            self.wait_for("readiness", name)

    def recreate(self, *names):
        for name in names:
            self.delete(name)
        for name in names:
            self.create(name)

    def delete(self, name):
        pod = self.pods.pop(name)
        pod.stop(signal.SIGTERM)
        pod.run("ip", "link", "set", "eth0", "down")

    def create(self, name):
        pod = self.network.add(f"{name}.{self.spec['serviceName']}.{NAMESPACE}.svc", Pod)
        if f"data-{name}" in self.deleted_claims:
            self.deleted_claims.remove(f"data-{name}")
            shutil.rmtree(pod.data.parent)
            pod.data.parent.mkdir()
        pod.start_containers(self.spec["template"]["spec"], self.config_maps, self.secrets)
        self.pods[name] = pod

    def lose_volumes(self, *names):
        self.deleted_claims.update(f"data-{name}" for name in names)
        self.recreate(*names)

    def wait_for(self, kind, *names):
        for pod in map(self.pods.get, names):
            until(f"{kind} of {pod.name}", lambda pod=pod: pod.process.poll() or pod.passes(kind), interval=0.2)
            assert pod.process.poll() is None, pod.log()[-2000:]
