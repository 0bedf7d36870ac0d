namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>One call of etcdctl.</summary>
/// <param name="Words">
/// The command with its arguments, split at spaces. {lease} is the lease that was granted, {begin} the first revision
/// of this sequence, {revision} the newest one, {self} the first member, {own} its peer URL, {learner} the one that
/// was added, {url} a URL that no member had before, {folder} a folder for files.
/// </param>
/// <param name="Input">Its standard input.</param>
/// <param name="Until">For a command that never exits, the output after which it is interrupted.</param>
internal sealed record EtcdctlCall(string Words, string Input = "", string? Until = null)
{
    private const string Txn = """
        mod("a") > "0"
        value("a") = "2"
        version("nobody") = "0"

        put a 3
        get a
        get a --prefix --keys-only
        del b

        put a lost


        """;

    private const string Otherwise = """
        create("a") = "0"

        put a lost

        get a


        """;

    /// <summary>Calls of every etcdctl command, except user, role and load-testing commands.</summary>
    public static readonly IReadOnlyList<EtcdctlCall> All =
    [
        new("put a 1"),
        new("put a 2 --prev-kv"),
        new("put a --ignore-value"),
        new("put b/1 x"),
        new("put b/2 y"),
        new("put b/3", "from standard input"),
        new("put b --ignore-value"),
        new("get a"),
        new("get nobody"),
        new("get a z"),
        new("get b/ --prefix"),
        new("get b/ --prefix --limit=2"),
        new("get b/ --prefix --keys-only"),
        new("get b/ --prefix --order=DESCEND"),
        new("get b/ --prefix --order=ASCEND --sort-by=VALUE"),
        new("get b/2 --from-key"),
        new("get b/ --prefix --print-value-only"),
        new("get a --consistency=s"),
        new("get a --hex"),
        new("get a --rev=2"),
        new("get a --rev=1000000"),
        new("txn", Txn),
        new("txn", Otherwise),
        new("txn", "\nput a 1\nput a 2\n\n\n"),
        new("txn --interactive", Otherwise),
        new("del b/1 --prev-kv"),
        new("del b/ --prefix"),
        new("del nobody"),
        new("lease grant 3600"),
        new("put leased 1 --lease={lease}"),
        new("put a 1 --lease=1234"),
        new("lease timetolive {lease}"),
        new("lease timetolive {lease} --keys"),
        new("lease timetolive 1234"),
        new("lease list"),
        new("lease keep-alive {lease} --once"),
        new("lease keep-alive 1234 --once"),
        new("lease keep-alive {lease}", Until: "3600"),
        new("lease revoke {lease}"),
        new("lease revoke 1234"),
        new("get leased"),
        new("put a last"),
        new("watch a --rev={begin}", Until: "last"),
        new("watch --prefix --prev-kv --rev={begin} a", Until: "last"),
        new("watch --interactive", "watch a --rev={begin}\n", Until: "last"),
        new("lock job echo held"),
        new("lock job", Until: "job/"),
        new("elect seat me", Until: "me"),
        new("put seat/1 somebody"),
        new("elect --listen seat", Until: "somebody"),
        new("compaction {revision}"),
        new("compaction {revision} --physical"),
        new("compaction 1000000"),
        new("get a --rev=1"),
        new("watch a --rev=1"),
        new("member list"),
        new("endpoint health"),
        new("endpoint health --cluster"),
        new("endpoint status"),
        new("endpoint status --cluster"),
        new("endpoint hashkv"),
        new("endpoint hashkv --cluster"),
        new("alarm list"),
        new("alarm list") { IsAlarmed = true },
        new("put a refused"),
        new("alarm disarm"),
        new("defrag --cluster"),
        new("snapshot save {folder}/saved.db"),
        new("snapshot status {folder}/saved.db"),
        new("member add new --learner --peer-urls={url}"),
        new("member add other --learner --peer-urls={url}"),
        new("member update {self} --peer-urls={own}"),
        new("member list"),
        new("member promote {learner}"),
        new("member remove {learner}"),
        new("member remove dead"),
        new("move-leader {self}"),
    ];

    /// <summary>Whether the NOSPACE alarm is raised before this call.</summary>
    public bool IsAlarmed { get; init; }

    /// <summary>The command name.</summary>
    public string Command => Words.Split(' ')[0];
}
