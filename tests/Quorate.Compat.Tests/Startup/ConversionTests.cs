namespace Quorate.Compat.Tests.Startup;

/// <summary>Runs the commands printed for an etcd data directory, and checks that no write is lost.</summary>
public sealed class ConversionTests
{
    private const string Restore =
        "etcdctl snapshot save s.db; stop; rm -r default.etcd; etcdctl snapshot restore s.db --data-dir default.etcd";

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces)]
    [InlineData("--data-dir 'my data'", ":", "Keep etcd running")]
    [InlineData("--name n1 --data-dir d --wal-dir fast", "stop KILL", "must replay it")]
    [InlineData("--name n1", "stop", "--skip-hash-check")]
    [InlineData("--data-dir default.etcd", Restore, "--skip-hash-check")]
    public async Task Printed_commands_keep_every_write(string flags, string ending, string advice)
    {
        // The long batch interval keeps the writes out of the database file until etcd stops cleanly.
        var output = await Sandbox.RunAsync($$"""
            dump() { etcdctl get '' --prefix -w fields | grep -v -e ID -e RaftTerm; }
            start etcd {{flags}} --backend-batch-interval 1h --heartbeat-interval 20 --election-timeout 100
            for key in a b a last; do etcdctl put $key value; done
            dump >before; {{ending}}
            {{Sandbox.Serve}} {{flags}} 2>advice || cat advice
            grep '^    ' advice >commands
            while read -r command; do sh -c "$command" </dev/null; [ -z "$pid" ] || stop; done <commands
            start {{Sandbox.Serve}} {{flags}}
            dump | diff before -; grep -q last before; ls */.etcd-member/snap/db; echo all converted
            """);

        Assert.True(output.Contains(advice) && output.Contains("all converted"), output);
    }
}
