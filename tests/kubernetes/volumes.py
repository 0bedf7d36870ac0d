"""Local persistent volumes. Each is a file system of its own, as a cloud disk is."""

import json
from pathlib import Path
from tempfile import mkdtemp

from commands import run

SIZE = "10Gi"
ON_THE_NODE = {"nodeSelectorTerms": [{"matchExpressions": [
    {"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]},
]}]}


def add_volume() -> None:
    folder = Path(mkdtemp(prefix="volume-"))
    disk = folder.with_suffix(".img")
    run("truncate", f"--size={SIZE}B", disk, quiet=True)
    run("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", disk, quiet=True)
    run("mount", "-o", "loop,noinit_itable", disk, folder, quiet=True)
    run("kubectl", "create", "--filename=-", quiet=True, stdin=json.dumps({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"generateName": "volume-"},
        "spec": {
            "capacity": {"storage": SIZE}, "accessModes": ["ReadWriteOnce"], "storageClassName": "local",
            "local": {"path": str(folder)}, "nodeAffinity": {"required": ON_THE_NODE},
        },
    }))


def provide_volumes(count: int) -> None:
    """Adds volumes until this many have never been claimed."""
    volumes = json.loads(run("kubectl", "get", "persistentvolumes", "--output=json", quiet=True))["items"]
    for _ in range(count - sum("claimRef" not in volume["spec"] for volume in volumes)):
        add_volume()
