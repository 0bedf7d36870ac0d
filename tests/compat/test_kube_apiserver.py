"""The requests that kube-apiserver makes, at real etcd and at Quorate: the answers are equal but for ids and terms."""

import queue
import re
import time

import grpc
from etcd3 import etcdrpc as rpc
from google.protobuf.wrappers_pb2 import BytesValue

from cluster import PATIENCE, Cluster

PODS = {"key": b"/registry/pods/", "range_end": b"/registry/pods0"}
COUNT, PAGE = 1200, 500

# A WatchRequest with progress_request, which these generated messages are too old to know.
PROGRESS_REQUEST = b"\x1a\x00"


def pod(number):
    return b"/registry/pods/ns%d/pod-%04d" % (number % 7, number)


class ApiServer:
    def __init__(self, member):
        self.client = member.client()
        self.kv = self.client.kvstub
        self.answers = []

    def note(self, answer):
        self.answers.append(re.sub(r" *(cluster_id|member_id|raft_term): \d+\n", "", str(answer)))
        return answer

    def ask(self, call, request):
        try:
            return self.note(call(request, PATIENCE))
        except grpc.RpcError as error:
            return self.note((error.code(), error.details()))

    def guarded(self, key, compare, **change):
        return self.ask(self.kv.Txn, rpc.TxnRequest(
            compare=[{"key": key, **compare}], success=[change], failure=[{"request_range": {"key": key}}]))

    def put(self, key, seen, lease=0):
        put = {"key": key, "value": b"k8s\0%d" % seen * 300, "lease": lease}
        return self.guarded(key, {"target": "MOD", "mod_revision": seen}, request_put=put)

    def delete(self, key, seen):
        return self.guarded(key, {"target": "MOD", "mod_revision": seen}, request_delete_range={"key": key})

    def watch(self, revision, keys=PODS):
        requests = queue.Queue()
        requests.put(rpc.WatchRequest(create_request={
            **keys, "start_revision": revision, "prev_kv": True, "progress_notify": True}).SerializeToString())
        call = self.client.channel.stream_stream("/etcdserverpb.Watch/Watch", None, rpc.WatchResponse.FromString)
        responses = call(iter(requests.get, None), PATIENCE, metadata=[("hasleader", "true")])
        assert self.note(next(responses)).created
        return requests, responses

    def hear(self, responses, count):
        """How events are batched is up to the server."""
        while count > 0:
            count -= len([self.note(event) for event in next(responses).events])

    def write_optimistically(self):
        made = [self.put(pod(number), 0).header.revision for number in range(COUNT)]
        assert not self.put(pod(0), 0).succeeded
        assert self.put(pod(0), made[0]).succeeded and not self.put(pod(0), made[0]).succeeded
        assert not self.delete(pod(1), made[0]).succeeded and self.delete(pod(1), made[1]).succeeded
        assert not self.delete(pod(1), made[1]).succeeded

    def list_in_pages(self):
        page = self.ask(self.kv.Range, rpc.RangeRequest(**PODS, limit=PAGE))
        revision, listed = page.header.revision, len(page.kvs)
        while page.more:
            self.put(b"/registry/pods/ns9/late-%d" % listed, 0)
            rest = {**PODS, "key": page.kvs[-1].key + b"\0"}
            page = self.ask(self.kv.Range, rpc.RangeRequest(**rest, limit=PAGE, revision=revision))
            listed += len(page.kvs)
        assert listed == COUNT - 1
        for option in [{"count_only": True}, {"keys_only": True}, {"revision": revision + 1000}]:
            self.ask(self.kv.Range, rpc.RangeRequest(**PODS, **option))

    def list_as_stream(self):
        """Falls back to one range where the server has no stream, as kube-apiserver does. Says whether it has."""
        call = self.client.channel.unary_stream(
            "/etcdserverpb.KV/RangeStream", rpc.RangeRequest.SerializeToString, BytesValue.FromString)
        request = rpc.RangeRequest(**PODS, limit=COUNT - 100)
        try:
            self.note(rpc.RangeResponse.FromString(b"".join(part.value for part in call(request, PATIENCE))))
            return True
        except grpc.RpcError as error:
            assert error.code() == grpc.StatusCode.UNIMPLEMENTED
            self.ask(self.kv.Range, request)
            return False

    def follow(self):
        requests, responses = self.watch(revision=2)
        self.hear(responses, COUNT + 4)
        now = self.put(b"/registry/secrets/other", 0).header.revision
        assert not self.note(next(mark for mark in responses if mark.header.revision == now)).events
        begun = time.monotonic()
        self.note(next(responses))
        print(f"\n  progress after {time.monotonic() - begun:.1f} s", end="")
        requests.put(PROGRESS_REQUEST)
        self.note(next(mark for mark in responses if mark.watch_id == -1))

    def let_events_expire(self):
        self.ask(self.client.leasestub.LeaseGrant, rpc.LeaseGrantRequest(ID=77, TTL=5))
        _, responses = self.watch(0, {"key": b"/registry/events/", "range_end": b"/registry/events0"})
        for number in range(3):
            self.put(b"/registry/events/%d" % number, 0, lease=77)
        self.hear(responses, 6)
        self.put(b"/registry/events/late", 0, lease=77)

    def compact(self):
        key = b"compact_rev_key"
        for version, wins in [(0, True), (0, False), (1, True)]:
            put = {"key": key, "value": b"%d" % COUNT}
            assert self.guarded(key, {"target": "VERSION", "version": version}, request_put=put).succeeded == wins
            self.ask(self.kv.Compact, rpc.CompactionRequest(revision=COUNT))
        for revision in [COUNT - 1, COUNT]:
            self.ask(self.kv.Range, rpc.RangeRequest(**PODS, limit=1, revision=revision))
        ended = next(self.watch(revision=COUNT - 1)[1])
        assert self.note((ended.canceled, ended.compact_revision)) == (True, COUNT)
        assert self.client.status().db_size > 0


def answers_of(folder, server):
    with Cluster(folder, server, "--experimental-watch-progress-notify-interval=5s") as cluster:
        api = ApiServer(cluster.followers()[0])
        api.write_optimistically()
        api.list_in_pages()
        assert api.list_as_stream() or server == "etcd"
        api.follow()
        api.let_events_expire()
        api.compact()
        return api.answers


def test_answers_are_those_of_etcd(tmp_path):
    theirs, ours = answers_of(tmp_path, "etcd"), answers_of(tmp_path, "quorate")

    for number, (their, our) in enumerate(zip(theirs, ours, strict=True)):
        assert our == their, f"answer {number}"
    print(f"\n  {len(ours)} answers are equal")
