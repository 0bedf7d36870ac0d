"""Simulates the kubelet for one pod. Its containers are processes that share their mounts."""

import re
import subprocess

from chart import NAMESPACE
from cluster import PATIENCE
from containers import Container


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)|\$\$", lambda reference: variables[reference[1]] if reference[1] else "$", text)


class Pod(Container):
    def start_containers(self, spec, config_maps, secrets):
        """Stops at an init container that fails or waits for maintenance."""
        self.spec, self.config_maps, self.secrets = spec, config_maps, secrets
        (self.main,) = spec["containers"]
        for container in spec["initContainers"]:
            self.start_container(container)
            self.process.may_exit = True
            if config_maps or self.process.wait(PATIENCE):
                return
        self.start_container(self.main)

    def start_container(self, container):
        volumes = {volume["name"]: volume.get("secret") for volume in self.spec["volumes"]}
        for mount in container["volumeMounts"]:
            folder = self.folder / mount["mountPath"].lstrip("/")
            if folder.exists():
                continue
            folder.mkdir(parents=True)
            if secret := volumes.get(mount["name"]):
                for key, text in self.secrets[secret["secretName"]].items():
                    (folder / key).write_text(text)
        variables = self.environment(container)
        command = container.get("command", ["quorate"]) + container.get("args", [])
        self.launch([expand(word, variables) for word in command], variables)
        self.running = container["name"]

    def environment(self, container):
        fields, variables = {"metadata.name": self.name.split(".")[0], "metadata.namespace": NAMESPACE}, {}
        for item in container.get("envFrom", []) + container["env"]:
            match item:
                case {"configMapRef": {"name": name, "optional": True}}:
                    variables |= self.config_maps.get(name, {})
                case {"secretRef": {"name": name}}:
                    variables |= self.secrets[name]
                case {"valueFrom": {"fieldRef": {"fieldPath": path}}}:
                    variables[item["name"]] = fields[path]
                case {"valueFrom": {"secretKeyRef": {"name": name, "key": key}}}:
                    variables[item["name"]] = self.secrets[name][key]
                case _:
                    variables[item["name"]] = expand(item["value"], variables)
        return variables

    def passes(self, kind):
        probe = self.main[f"{kind}Probe"]
        port = next(port["containerPort"] for port in self.main["ports"] if port["name"] == probe["httpGet"]["port"])
        url = f"http://{self.address}:{port}{probe['httpGet']['path']}"
        curl = ["curl", "--disable", "--noproxy", "*", "-sf", "--max-time", str(probe["timeoutSeconds"]), url]
        return subprocess.call([*self.enter, *curl], stdout=subprocess.DEVNULL) == 0

    def curl_target(self, path):
        """Uses the same credentials as the quorate command in this pod."""
        own = {name.removeprefix("QUORATE_"): value.strip() for name, value in self.variables.items()}
        login = ["--user", f"root:{own['PASSWORD']}"] if "PASSWORD" in own else []
        if "CACERT" not in own:
            return login + super().curl_target(path)
        return [*login, "--cacert", own["CACERT"], "--cert", own["CERT"], "--key", own["KEY"], own["ENDPOINTS"] + path]

    def log(self):
        return (self.folder / "log").read_text()
