"""Three control plane machines as network namespaces, with the files that kubeadm generates for them."""

import json
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml
from cluster import PATIENCE, until
from processes import Server

# TEST-NET-1 (RFC 5737). The namespaces have no route to any other network.
ADDRESSES = {f"cp{number}": f"192.0.2.{number}" for number in (1, 2, 3)}
ETCD_PKI = "etc/kubernetes/pki/etcd"

Command = Sequence[str | Path]


class Namespace:
    """A network namespace that needs no root. It disappears with its last process."""

    def __init__(self, parent: "Namespace | None" = None) -> None:
        unshare = [*parent.enter, "unshare"] if parent else ["unshare", "--map-root-user"]
        self.holder = subprocess.Popen(
            [*unshare, "--net", "sh", "-c", "ip link set lo up && echo up && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if not self.holder.stdout.readline():
            raise RuntimeError("Cannot create a network namespace. Allow unprivileged user namespaces, or run as root.")
        self.enter = ["nsenter", f"--target={self.holder.pid}", "--user", "--net", "--preserve-credentials"]

    def run(self, *command: str | Path, stdin: str = "") -> str:
        done = subprocess.run(
            [*self.enter, *command], input=stdin, capture_output=True, text=True, timeout=PATIENCE, check=False)
        if done.returncode:
            raise RuntimeError(f"{command[0]} exited with {done.returncode}: {done.stderr}")
        return done.stdout

    def start(self, command: Command, log: Path) -> Server:
        return Server([*self.enter, *command], log)

    def close(self) -> None:
        self.holder.communicate()


class Switch(Namespace):
    """The bridge between the machines."""

    def __init__(self) -> None:
        super().__init__()
        self.run("ip", "link", "add", "switch", "up", "type", "bridge")

    def connect(self, machine: Namespace, name: str, address: str) -> None:
        self.run("ip", "link", "add", name, "up", "master", "switch", "type", "veth",
                 "peer", "name", "eth0", "netns", str(machine.holder.pid))
        machine.run("ip", "address", "add", f"{address}/24", "dev", "eth0")
        machine.run("ip", "link", "set", "eth0", "up")


class Machine(Namespace):
    """A host whose file system is a temporary directory."""

    def __init__(self, folder: Path, name: str, switch: Switch) -> None:
        super().__init__(switch)
        self.name, self.address, self.root = name, ADDRESSES[name], folder / name
        switch.connect(self, name, self.address)

        # kubeadm's procedure for a highly available etcd lists all members in the configuration of each.
        members = ",".join(f"{member}=https://{address}:2380" for member, address in ADDRESSES.items())
        documents = [
            {
                "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": self.address},
                "nodeRegistration": {"name": name, "criSocket": "unix:///run/unused.sock"},
            },
            {
                "kind": "ClusterConfiguration",
                "kubernetesVersion": self.run("kubeadm", "version", "--output=short").strip(),
                "etcd": {"local": {"extraArgs": [{"name": "initial-cluster", "value": members}]}},
            },
        ]
        self.root.mkdir()
        (self.root / "kubeadm.yaml").write_text(
            yaml.safe_dump_all({"apiVersion": "kubeadm.k8s.io/v1beta4", **document} for document in documents))

    def init_phase(self, *phase: str) -> None:
        self.run("kubeadm", "--rootfs", self.root, "init", "phase", *phase, "--config=/kubeadm.yaml")

    def copy_etcd_ca(self, source: "Machine") -> None:
        (self.root / ETCD_PKI).mkdir(parents=True)
        for name in ["ca.crt", "ca.key"]:
            shutil.copy(source.root / ETCD_PKI / name, self.root / ETCD_PKI)

    def curl(self, *arguments: str | Path) -> str:
        return self.run("curl", "--disable", "--silent", "--show-error", "--fail", "--max-time", "15", *arguments)

    def call_etcd(self, path: str, request: dict[str, Any]) -> dict[str, Any]:
        """Calls the local member with kubeadm's health check certificate."""
        pki = self.root / ETCD_PKI
        return json.loads(self.curl(
            "--cacert", pki / "ca.crt", "--cert", pki / "healthcheck-client.crt",
            "--key", pki / "healthcheck-client.key", f"https://127.0.0.1:2379/v3/{path}", "-d", json.dumps(request)))


class StaticPod:
    """Runs the command of a manifest as a process. Only its paths change: they move below the machine's root."""

    def __init__(self, machine: Machine, name: str, program: Command) -> None:
        self.machine, self.log = machine, machine.root.with_name(f"{machine.name}-{name}.log")
        manifest = yaml.safe_load((machine.root / f"etc/kubernetes/manifests/{name}.yaml").read_text())
        (self.container,) = manifest["spec"]["containers"]
        self.command = [*program, *(flag.replace("=/", f"={machine.root}/") for flag in self.container["command"][1:])]
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        self.process = self.machine.start(self.command, self.log)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def probe(self, kind: str) -> None:
        """Sends a probe as the kubelet does: from the same machine, and without verifying certificates."""
        get = self.container[f"{kind}Probe"]["httpGet"]
        port = next(port["containerPort"] for port in self.container["ports"] if port["name"] == get["port"])
        self.machine.curl("--insecure", f"{get['scheme'].lower()}://{get['host']}:{port}{get['path']}")

    def wait_for_probes(self) -> None:
        for kind in ["startup", "liveness", "readiness"]:
            until(f"{kind} of {self.log.stem}",
                  lambda kind=kind: self.process.poll() is not None or self.probe(kind) is None, interval=0.5)
            assert self.process.poll() is None, f"{self.log.stem} exited:\n{self.log.read_text()[-2000:]}"


class Kubectl:
    """kubectl with the administrator's kubeconfig."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.kubeconfig = f"--kubeconfig={machine.root}/etc/kubernetes/super-admin.conf"
        self.command = ["kubectl", self.kubeconfig, f"--cache-dir={machine.root}/cache", "--namespace=default"]

    def __call__(self, *arguments: str, stdin: str = "") -> str:
        return self.machine.run(*self.command, *arguments, stdin=stdin)
