"""SeaweedFS as the S3 server of a test network."""

import json

from cluster import until

ENDPOINT = "http://s3:8333"
ACCESS_KEY, SECRET_KEY = "test", "test-secret"
CREDENTIALS = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}


def start_s3(network, bucket):
    host = network.add("s3")
    (host.folder / "mnt/s3.json").write_text(json.dumps({"identities": [{
        "name": "test", "actions": ["Read", "Write", "List"],
        "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
    }]}))
    host.launch([
        "weed", "-logtostderr=true", "server", "-dir=/mnt", f"-ip={host.address}", "-master.telemetry=false",
        "-master.peers=none", "-volume.max=30", "-filer", "-filer.localSocket=/mnt/filer.sock",
        "-s3", "-s3.config=/mnt/s3.json", "-s3.localSocket=/mnt/s3.sock",
    ], {})

    # Storing a file under /buckets/NAME creates the bucket, and also proves that the volumes are ready.
    for request in [f"-X PUT -d 1 http://s3:8888/buckets/{bucket}/ready", f"{ENDPOINT}/healthz"]:
        until("S3", lambda request=request: host.shell(f"curl --disable -sSf {request}") is not None, interval=0.2)
