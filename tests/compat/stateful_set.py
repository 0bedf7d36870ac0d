"""Simulates kubectl, the StatefulSet controller and the kubelet for deploy/kubernetes.yaml."""

import re
import shlex
import shutil
import signal
import socket
import subprocess
import time

import yaml
from cluster import PATIENCE, until
from containers import ROOT

# Sends its arguments to the test, and runs the command line that it gets back.
KUBECTL = r"""
kubectl() { { printf '%s\1' "$@"; printf '\0'; } >&"$socket"; read -r -d '' -u "$socket" reply || exit; eval "$reply"; }
"""


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda reference: variables[reference[1]], text)


class StatefulSet:
    def __init__(self, network):
        manifests = yaml.safe_load_all((ROOT / "deploy/kubernetes.yaml").read_text())
        self.spec = next(item for item in manifests if item["kind"] == "StatefulSet")["spec"]
        template = self.spec["template"]
        (self.main,), (self.init,) = template["spec"]["containers"], template["spec"]["initContainers"]
        (self.selector,) = (f"{name}={value}" for name, value in template["metadata"]["labels"].items())
        self.network, self.pods, self.running, self.config_maps, self.deleted_claims = network, {}, {}, {}, set()

    def run(self, script):
        """Runs a bash script that calls kubectl."""
        ours, theirs = socket.socketpair()
        with theirs:
            shell = subprocess.Popen(
                ["bash", "-ec", f"socket={theirs.fileno()}{KUBECTL}{script}"],
                pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL, cwd=self.network.folder)
        deadline, request = time.monotonic() + 4 * PATIENCE, b""
        with shell, ours:
            while received := ours.recv(4096):
                assert time.monotonic() < deadline, f"the script does not finish:\n{script}"
                request += received
                if request.endswith(b"\0"):
                    ours.sendall(f"{self.kubectl(request.decode().split(chr(1))[:-1])}\0".encode())
                    request = b""
        assert shell.returncode == 0, script

    def kubectl(self, arguments):
        match arguments:
            case ["exec", "-i", pod, *rest]:
                return self.exec(pod, rest)
            case ["exec", pod, *rest]:
                return f"{self.exec(pod, rest)} < /dev/null"
            case ["get", "pods", "-l", self.selector, "-o", "name"]:
                return shlex.join(["printf", r"pod/%s\n", *self.pods])
            case ["apply", "-f", "deploy/kubernetes.yaml"]:
                self.scale(self.spec["replicas"])
            case ["scale", "statefulset/quorate", replicas]:
                self.scale(int(replicas.removeprefix("--replicas=")))
            case ["rollout", "status", "statefulset/quorate"]:
                self.wait_for("readiness", *self.pods)
            case ["set", "env", "statefulset/quorate", assignment]:
                self.main["env"].append(dict(zip(["name", "value"], assignment.split("="), strict=True)))
                self.roll()
            case ["set", "image", "statefulset/quorate", _]:
                self.roll()
            case ["create", "configmap", name, literal]:
                self.config_maps[name] = dict([literal.removeprefix("--from-literal=").split("=")])
            case ["delete", "configmap", name]:
                del self.config_maps[name]
            case ["delete", "pvc", claim, "--wait=false"]:
                self.deleted_claims.add(claim)
            case ["delete", "pvc", *claims]:
                assert not any(f"data-{name}" in claims for name in self.pods), "kubectl would wait forever"
                self.deleted_claims.update(claims)
            case ["delete", "pod", name]:
                self.recreate(name)
            case ["delete", "pods", "-l", self.selector]:
                self.recreate(*self.pods)
            case _:
                raise NotImplementedError(f"kubectl {shlex.join(arguments)}")
        return "true"

    def exec(self, pod, arguments):
        name = pod.removeprefix("pod/")
        assert self.running[name] == (arguments[1] if arguments[0] == "-c" else self.main["name"])
        assert self.pods[name].process.poll() is None, (self.pods[name].folder / "log").read_text()[-2000:]
        return shlex.join(self.pods[name].inside(*arguments[arguments.index("--") + 1:]))

    def scale(self, replicas):
        for index in range(replicas, len(self.pods)):
            self.delete(f"quorate-{index}")
        for index in range(len(self.pods), replicas):
            self.create(f"quorate-{index}")

    def roll(self):
        for name in sorted(self.pods, reverse=True):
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
        pod = self.pods[name] = self.network.add(f"{name}.{self.spec['serviceName']}.shop.svc")
        if f"data-{name}" in self.deleted_claims:
            self.deleted_claims.remove(f"data-{name}")
            shutil.rmtree(pod.data)
        self.start(name, self.init)
        if not self.config_maps:
            assert pod.process.wait(PATIENCE) == 0
            self.start(name, self.main)

    def start(self, name, container):
        fields, variables = {"metadata.name": name, "metadata.namespace": "shop"}, {}
        for source in container.get("envFrom", []):
            variables |= self.config_maps.get(source["configMapRef"]["name"], {})
        for item in container["env"]:
            source = item.get("valueFrom", {}).get("fieldRef")
            variables[item["name"]] = fields[source["fieldPath"]] if source else expand(item["value"], variables)
        command = container.get("command", ["quorate"]) + container.get("args", [])
        self.pods[name].launch([expand(word, variables) for word in command], variables)
        self.running[name] = container["name"]

    def passes(self, kind, name):
        probe = self.main[f"{kind}Probe"]
        port = next(port["containerPort"] for port in self.main["ports"] if port["name"] == probe["httpGet"]["port"])
        url = f"http://{self.pods[name].address}:{port}{probe['httpGet']['path']}"
        curl = ["curl", "--disable", "--noproxy", "*", "-sf", "--max-time", str(probe["timeoutSeconds"]), url]
        return subprocess.call([*self.pods[name].enter, *curl], stdout=subprocess.DEVNULL) == 0

    def wait_for(self, kind, *names):
        for name in names:
            until(f"{kind} of {name}", lambda name=name: self.passes(kind, name), interval=0.2)
