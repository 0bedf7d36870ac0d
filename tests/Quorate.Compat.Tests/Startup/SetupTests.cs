using Quorate.Compat.Tests.Alike;

namespace Quorate.Compat.Tests.Startup;

/// <summary>Quorate accepts etcd's setups, except for those in docs/reference/etcd-conformance.md.</summary>
public sealed class SetupTests
{
    // Each has the text of its row in the docs, a part of the error, and a script in which SERVER is etcd or Quorate.
    private static readonly (string Row, string Error, string Script)[] Rejections =
    [
        ("A flag without its value", "--initial-cluster-token", "start SERVER --initial-cluster-token --data-dir=d"),
        ("`--config`", "unknown option '--config'", "start SERVER --config=c"),
        ("`-v`", "unknown option '--v'", "start SERVER -v"),
        ("A misspelled config key", "did you mean 'data-dir'", "echo 'data_dir: d' >c; start SERVER --config-file c"),
        ("`$VARIABLE`", "not expanded", "start SERVER --data-dir '$HOME/d'"),
        ("A malformed URL", "not a valid URL", "start SERVER --name a --initial-advertise-peer-urls 'http://$(IP):1'"),
        ("a short JWT key", "at least 32", "echo s >k; start SERVER --auth-token jwt,priv-key=k,sign-method=HS256"),
        ("etcd does not read", "ETCD_JOIN 'yes'", "start env ETCD_JOIN=yes SERVER"),
        ("`snapshots`", "is not empty", "mkdir -p d/snapshots; touch d/snapshots/a; start SERVER --data-dir d"),
        ("`--initial-cluster`", "lists no member", "start SERVER; stop; start SERVER --initial-cluster="),
        ("A certificate without its key", "must be set together", "start SERVER --cert-file c"),
        ("The parent of a data directory", "d/n is", "start SERVER --data-dir d/n; stop; start SERVER --data-dir d"),
        ("another name", "original name", "start SERVER --data-dir d; stop; start SERVER --data-dir d --name b"),
    ];

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    [Trait("Tier", "Nightly")]
    public async Task Random_setups_start_both_servers_with_the_same_name_and_directory()
    {
        var seeds = Seeds.Wanted() is var wanted && wanted != Seeds.Usual ? wanted : new Seeds(1, 12);

        await AllAsync(Enumerable.Range(seeds.First, seeds.Last - seeds.First + 1), async seed =>
        {
            var script = new RandomSetup(seed).ScriptFor("SERVER");
            var (etcd, quorate) = await RunBothAsync(script);
            return etcd == quorate && etcd.EndsWith("\ndata/config", StringComparison.Ordinal)
                ? null
                : $"COMPAT_SEEDS={seed}\n{script}\netcd: {etcd}\nQuorate: {quorate}";
        });
    }

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Setups_that_only_etcd_starts_are_documented()
    {
        var page = await File.ReadAllLinesAsync(Path.Join(Checkout.Root, "docs/reference/etcd-conformance.md"));

        await AllAsync(Rejections, async rejection =>
        {
            Assert.Contains(page, line => line.StartsWith('|') && line.Contains(rejection.Row));
            var (etcd, quorate) = await RunBothAsync($"{rejection.Script}; echo started");
            return etcd == "started" && quorate.Contains(rejection.Error, StringComparison.Ordinal)
                ? null
                : $"{rejection.Script}\netcd: {etcd}\nQuorate: {quorate}";
        });
    }

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Under_the_name_etcd_the_executable_serves_and_prefers_the_config_file() => Assert.Equal(
        "etcd Version\n file",
        await Sandbox.RunAsync("""
            ln -s "$QUORATE_CALLED_AS" etcd; ./etcd -version | head -n 1 | cut -d: -f1
            echo 'name: file' >c; start env ETCD_NAME=variable ./etcd --config-file c
            etcdctl member list | cut -d, -f3
            """));

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces)]
    [InlineData("grpc-proxy start --endpoints=127.0.0.1:2379 --listen-addr 127.0.0.1:23790 --data-dir d")]
    [InlineData("gateway")]
    public async Task Under_the_name_etcd_the_proxy_commands_fail_with_one_error(string command) => Assert.Matches(
        @"^quorate: unknown command '[a-z-]+': Quorate has no proxy mode.*\nexit 2$",
        await Sandbox.RunAsync(
            $"ln -s \"$QUORATE_CALLED_AS\" etcd; timeout 60 ./etcd {command} 2>&1 || echo exit $?"));

    private static async Task<(string Etcd, string Quorate)> RunBothAsync(string script)
    {
        var both = await Task.WhenAll(new[] { "etcd", Sandbox.Serve }.Select(
            server => Sandbox.RunAsync(script.Replace("SERVER", server, StringComparison.Ordinal))));
        return (both[0], both[1]);
    }

    private static async Task AllAsync<T>(IEnumerable<T> cases, Func<T, Task<string?>> findFailure)
    {
        var failures = new System.Collections.Concurrent.ConcurrentQueue<string?>();
        await Parallel.ForEachAsync(
            cases, new ParallelOptions { MaxDegreeOfParallelism = 4 },
            async (one, _) => failures.Enqueue(await findFailure(one)));
        Assert.True(failures.All(static one => one is null), string.Join("\n\n", failures.OfType<string>()));
    }
}
