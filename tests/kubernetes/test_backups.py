"""The guide's backup and restore, with real volumes, init containers and a read-only root file system."""


def test_a_backup_file_is_restored(release):
    release.install()
    release.quorate("put", "color", "green")
    release.follow("Saving a backup")
    release.quorate("put", "color", "red")

    release.follow("Restoring a backup", "From a file")
    release.shell("kubectl rollout status statefulset/quorate")

    release.assert_voters(3)
    assert release.quorate("get", "color", "--print-value-only") == "green\n"


def test_commands_can_write_temporary_files(release):
    release.install(replicas=1, initialMembers=1)

    # Both a pipe and a compressed backup are read through a temporary copy.
    release.shell("kubectl exec quorate-0 -- sh -c 'quorate snapshot save - | gzip | quorate snapshot status -'")
