"""Hosts as network namespaces, and the commands of the guides that run on them."""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

from cluster import PATIENCE, until
from kubeadm import Namespace, Switch
from processes import Server

ROOT = Path(__file__).parents[2]


def guide(page, heading):
    """Returns the sh blocks under a heading of a page, given by its path in docs."""
    sections = re.split(r"^#+ ", (ROOT / "docs" / page).read_text(), flags=re.MULTILINE)
    (section,) = (text for text in sections if text.startswith(f"{heading}\n"))
    blocks = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    assert blocks, f"{heading} has no commands"
    return blocks


class Network(Switch):
    """Hosts at 10.0.0.1 and up, as in the guides. It has no route to any other network."""

    def __init__(self, folder):
        super().__init__()
        self.folder, self.hosts = folder, []
        (folder / "bin").mkdir()
        (folder / "bin/quorate").write_text(f'#!/bin/sh\nexec {shlex.quote(os.environ["QUORATE"])} "$@"\n')
        (folder / "bin/quorate").chmod(0o755)

    def add(self, name, host_type=None):
        """Creates a host. A name that is used again keeps its volume and gets a new address, like a pod."""
        number = len(self.hosts) + 1
        host = (host_type or Container)(self, name, f"10.0.0.{number}")
        self.hosts.append(host)
        self.connect(host, f"link{number}", host.address)
        addresses = {"localhost": "127.0.0.1"} | {each.name: each.address for each in self.hosts}
        (self.folder / "hosts").write_text("".join(f"{address} {each}\n" for each, address in addresses.items()))
        return host

    def close(self):
        for host in self.hosts:
            host.stop()
            host.close()
        super().close()


class Container(Namespace):
    """A host with its own /var/lib/quorate, /mnt and /run."""

    def __init__(self, network, name, address):
        super().__init__(network)
        self.name, self.address, self.folder = name, address, network.folder / name
        self.data = self.folder / "lib/quorate/data"
        self.process, self.variables = None, {}
        for path in ["lib/quorate", "mnt", "run"]:
            (self.folder / path).mkdir(parents=True, exist_ok=True)

    def inside(self, *command):
        """Returns a command line that runs the command on this host."""
        mounts = ('mount --bind "$0/../hosts" /etc/hosts && mount --bind "$0/lib" /var/lib && '
                  'mount --bind "$0/mnt" /mnt && mount --no-mtab --bind "$0/run" /run && '
                  'cd /var/lib/quorate && PATH="$0/../bin:$PATH" exec env "$@"')
        unset = [f"--unset={name}" for name in os.environ if re.search("^AWS_|_PROXY$", name.upper())]
        variables = self.variables | {"AWS_EC2_METADATA_DISABLED": "true"}
        return [*self.enter, "unshare", "--mount", "sh", "-c", mounts, str(self.folder),
                *unset, *(f"{name}={value}" for name, value in variables.items()), *command]

    def launch(self, command, variables):
        self.variables = variables
        self.process = Server(self.inside(*command), self.folder / "log", start_new_session=True)

    def serve(self, arguments, variables=None):
        self.launch(["quorate", *arguments], variables or {})

    def shell(self, script):
        done = subprocess.run(
            self.inside("bash", "-c", script), input="", capture_output=True, text=True, timeout=PATIENCE, check=False)
        assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout

    def quorate(self, *arguments):
        return self.shell(shlex.join(["quorate", *arguments, "--wait=60s", "--command-timeout=60s"]))

    def curl_target(self, path):
        return [f"http://127.0.0.1:2379{path}"]

    def http(self, path, *arguments):
        """Returns the body, or None if the request fails."""
        with contextlib.suppress(AssertionError):
            return self.shell(shlex.join(
                ["curl", "--disable", "-sf", "--location-trusted", "--max-time", "15", *arguments,
                 *self.curl_target(path)]))
        return None

    def status(self):
        return json.loads(until(f"status of {self.name}", lambda: self.http("/status"), interval=0.2))

    def advice(self, command):
        """Waits until the node suggests this quorate command, and returns the whole command line."""
        return until(f"advice to run {command}",
                     lambda: re.search(f"`(quorate {command} .*?)`", self.status()["trouble"])[1], interval=0.2)

    def stop(self, how=signal.SIGKILL):
        if self.process and self.process.poll() is None:
            self.process.may_exit = True
            os.killpg(self.process.pid, how)
            self.process.wait(PATIENCE)
