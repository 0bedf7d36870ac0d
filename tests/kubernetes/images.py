"""Builds a Containerfile without a registry, on the stand-in for its base that node/install.sh has made."""

import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory

from commands import log, run

BASE = Path("/run/node/base")
BASE_NAME = "docker.io/library/debian:bookworm-slim"
REPOSITORY_ADDRESS = ("127.0.0.1", 8099)
NAME = "docker.io/library/quorate"

# buildah's defaults would raise the hard limits.
LIMITS = ["--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096"]


class LoggedFileHandler(SimpleHTTPRequestHandler):
    def log_message(self, template: str, *arguments: object) -> None:
        log(template % arguments)


@contextmanager
def apt_repository() -> Iterator[None]:
    with ThreadingHTTPServer(REPOSITORY_ADDRESS, partial(LoggedFileHandler, directory=BASE / "repository")) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


@cache
def import_base() -> None:
    container = run("buildah", "from", "scratch").strip()
    run("buildah", "add", "--quiet", container, BASE / "root.tar", "/")
    run("buildah", "config", "--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
    run("buildah", "commit", "--quiet", "--rm", container, BASE_NAME)


def build(containerfile: Path, executable: Path, tag: str) -> None:
    """Builds quorate:TAG for both podman, which shares buildah's storage, and the kubelet."""
    import_base()
    image = f"{NAME}:{tag}"
    with TemporaryDirectory() as context, apt_repository():
        shutil.copy(executable, f"{context}/quorate")
        run("buildah", "build", "--pull-never", "--layers", "--format=docker", "--network=host", *LIMITS,
            "--file", containerfile, "--tag", image, context)
        run("buildah", "push", "--quiet", image, f"docker-archive:{context}/image.tar:{image}")
        run("ctr", "--namespace=k8s.io", "images", "import", f"{context}/image.tar")


def add_tag(tag: str, new_tag: str) -> None:
    run("ctr", "--namespace=k8s.io", "images", "tag", "--force", f"{NAME}:{tag}", f"{NAME}:{new_tag}")
