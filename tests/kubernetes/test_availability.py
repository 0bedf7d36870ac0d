"""Planned changes fail no request, lose no key, and leave a .NET client its lock and its watch."""

import ssl
import time
from contextlib import contextmanager

import images
import pytest
from commands import guide
from dotnet_client import DotnetClient
from writer import Gateway, Writer, encode

ROLLING_UPDATES = 5
DNS_CACHE_SECONDS = 30


@contextmanager
def clients(release):
    client = DotnetClient(release)
    with Writer(Gateway(release.service_address())) as writer:
        yield
    writer.assert_no_key_lost()
    client.assert_lock_kept()
    client.assert_watch_saw(writer.acknowledged())
    writer.assert_no_request_failed()


def let_the_dns_cache_expire():
    """The first lookup of a pod that restarts then caches another pod's old address for the longest time."""
    time.sleep(DNS_CACHE_SECONDS + 1)


def make_leader(release, pod):
    release.quorate("move-leader", pod, pod=pod)


def update(release, tag, new_tag, helm_flag="--reset-then-reuse-values"):
    """The StatefulSet controller stops quorate-0 last, when the two restarted members must form the quorum."""
    images.add_tag(tag, new_tag)
    pods = release.ids("pods")
    make_leader(release, "quorate-0")
    release.shell(guide("Rolling updates").replace("NEW", new_tag).replace("--reset-then-reuse-values", helm_flag))
    assert not pods & release.ids("pods")


def test_five_rolling_updates_in_a_row(release, image_tag):
    release.install()

    with clients(release):
        let_the_dns_cache_expire()
        for number in range(ROLLING_UPDATES):
            update(release, image_tag, f"update-{number}")

    release.assert_voters(3)


def test_an_eviction_of_each_pod(release):
    release.install()
    pods = release.ids("pods")

    with clients(release):
        let_the_dns_cache_expire()
        make_leader(release, "quorate-0")
        for pod in ["quorate-2", "quorate-1", "quorate-0"]:
            release.evict(pod)
        release.await_new_pods(pods)

    release.assert_voters(3)


def test_scaling_from_three_to_five_to_three(release):
    release.install()

    with clients(release):
        release.follow("Scaling up")
        release.assert_voters(5)

        # The guide removes this member last.
        make_leader(release, "quorate-3")
        release.follow("Scaling down")

    release.assert_voters(3)
    assert len(release.ids("pods")) == len(release.ids("persistentvolumeclaims")) == 3


def test_replacing_a_volume(release):
    release.install()
    claims = release.ids("persistentvolumeclaims")

    with clients(release):
        release.follow("Turning bootstrap off", "Replacing a lost volume")

    release.assert_voters(3)
    assert len(claims - release.ids("persistentvolumeclaims")) == 1


def secure_gateway(release):
    """The certificate lacks the Service's IP address, and the node does not use the pods' search domains."""
    certificates = release.folder / "certs"
    tls = ssl.create_default_context(cafile=certificates / "ca.crt")
    tls.load_cert_chain(certificates / "node-pods.crt", certificates / "node-pods.key")
    tls.check_hostname = False
    login = encode(f"root:{(release.folder / 'root.password').read_text().strip()}")
    return Gateway(release.service_address(), tls, {"Authorization": f"Basic {login}"})


def test_the_same_changes_with_tls_and_a_password(release, image_tag):
    release.shell(guide("TLS and authentication").replace(".shop.", f".{release.namespace}."))
    release.install(tls={"existingSecret": "quorate-tls", "clientCertAuth": True},
                    auth={"existingSecret": "quorate-root"}, extraArgs=["--bcrypt-cost=4"])
    with pytest.raises(AssertionError, match="permission denied|no credentials"):
        release.quorate("get", "color", "--user=")

    with Writer(secure_gateway(release)) as writer:
        release.follow("Scaling up", "Replacing a lost volume")
        release.assert_voters(5)
        release.follow("Scaling down")
        update(release, image_tag, "update")

    # This runs in quorate-0, whose name DNS still resolves to the previous pod.
    release.assert_voters(3)
    writer.assert_no_key_lost()
    writer.assert_no_request_failed()


# The previous chart has no writable /tmp, so a release may have added one.
OWN_TMP = {
    "extraVolumes": [{"name": "own", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "own", "mountPath": "/tmp"}],
    "extraEnv": [{"name": "TMPDIR", "value": "/tmp"}],
}


@pytest.mark.parametrize(("helm_flag", "values"), [("--reset-then-reuse-values", OWN_TMP), ("--reuse-values", {})],
                         ids=["as-in-the-guide", "reuse-values"])
def test_an_upgrade_from_the_previous_release(release, image_tag, previous_deploy, helm_flag, values):
    current_deploy = (release.folder / "deploy").resolve()
    release.use_chart(previous_deploy)
    release.install(image={"tag": "previous"}, podLabels={"team": "shop"}, **values)
    release.quorate("put", "color", "green")
    claims = release.ids("persistentvolumeclaims")
    release.use_chart(current_deploy)

    # The old pods close their ports without a delay, so requests can fail while they are replaced.
    with Writer(Gateway(release.service_address())) as writer:
        update(release, image_tag, "upgraded", helm_flag)
    writer.assert_no_key_lost()
    with clients(release):
        update(release, image_tag, "updated", helm_flag)

    release.assert_voters(3)
    assert release.quorate("get", "color", "--print-value-only") == "green\n"
    assert release.ids("persistentvolumeclaims") == claims
    assert release.get("pod/quorate-0")["metadata"]["labels"]["team"] == "shop"
