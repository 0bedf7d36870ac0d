"""A client that writes through the Service and never retries. Each request uses a new connection."""

import base64
import itertools
import json
import ssl
import threading
import time
from collections import defaultdict
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any, Self

from commands import log

PREFIX = "load/"
CLIENT_PORT = 2379
PUTS_PER_SECOND = 10
REQUEST_TIMEOUT_SECONDS = 10

# kube-proxy applies a change up to a second after the last one, so a fault can show after a procedure has returned.
TRAILING_SECONDS = 2


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@dataclass
class Gateway:
    """etcd's JSON gateway."""

    host: str
    tls: ssl.SSLContext | None = None
    headers: dict[str, str] = field(default_factory=dict)

    def call(self, path: str, **request: object) -> dict[str, Any]:
        if self.tls:
            connection = HTTPSConnection(self.host, CLIENT_PORT, timeout=REQUEST_TIMEOUT_SECONDS, context=self.tls)
        else:
            connection = HTTPConnection(self.host, CLIENT_PORT, timeout=REQUEST_TIMEOUT_SECONDS)
        try:
            connection.request("POST", f"/v3/{path}", json.dumps(request), self.headers)
            response = connection.getresponse()
            body = response.read().decode()
        finally:
            connection.close()
        if response.status != HTTPStatus.OK:
            raise HTTPException(f"{response.status} {body}")
        return json.loads(body)

    def keys(self) -> set[str]:
        end = PREFIX[:-1] + chr(ord(PREFIX[-1]) + 1)
        found = self.call("kv/range", key=encode(PREFIX), range_end=encode(end), keys_only=True)
        return {base64.b64decode(pair["key"]).decode() for pair in found.get("kvs", [])}


@dataclass
class Put:
    key: str
    began: float
    seconds: float
    error: str | None


class Writer:
    """Writes new keys at a fixed rate for the duration of a `with` block, however slow the responses are."""

    _numbers = itertools.count()

    def __init__(self, gateway: Gateway) -> None:
        self.gateway = gateway
        self.puts: list[Put] = []
        self._stopping = threading.Event()
        self._threads = ThreadPoolExecutor(PUTS_PER_SECOND * REQUEST_TIMEOUT_SECONDS + 1)

    def __enter__(self) -> Self:
        self._sender = self._threads.submit(self._send)
        return self

    def __exit__(self, *_: object) -> None:
        try:
            time.sleep(TRAILING_SECONDS)
        finally:
            self._stopping.set()
        with self._threads:
            self.puts = [put.result() for put in self._sender.result()]
        log(self.summary())
        print(f"\n  {self.summary()}", flush=True)

    def acknowledged(self) -> set[str]:
        return {put.key for put in self.puts if not put.error}

    def summary(self) -> str:
        times_by_error = defaultdict(list)
        for put in self.puts:
            if put.error:
                times_by_error[put.error].append(time.strftime("%T", time.gmtime(put.began)))
        slowest = max(put.seconds for put in self.puts)
        return "\n    ".join([
            f"{len(self.acknowledged())} of {len(self.puts)} puts succeeded, and the slowest took {slowest:.1f} s.",
            *(f"{len(times)} failed at {' '.join(dict.fromkeys(times))} UTC: {error}"
              for error, times in times_by_error.items()),
        ])

    def assert_no_key_lost(self) -> None:
        assert self.acknowledged(), self.summary()
        lost = self.acknowledged() - self.gateway.keys()
        assert not lost, f"{len(lost)} acknowledged keys are missing, such as {min(lost)}."

    def assert_no_request_failed(self) -> None:
        failed = len(self.puts) - len(self.acknowledged())
        assert failed == 0, self.summary()

    def _send(self) -> list[Future[Put]]:
        puts = []
        while not self._stopping.wait(1 / PUTS_PER_SECOND):
            puts.append(self._threads.submit(self._put, f"{PREFIX}{next(self._numbers)}"))
        return puts

    def _put(self, key: str) -> Put:
        began, error = time.time(), None
        try:
            self.gateway.call("kv/put", key=encode(key), value=encode("value"))
        except (OSError, HTTPException) as failure:
            error = repr(failure)
        return Put(key, began, time.time() - began, error)
