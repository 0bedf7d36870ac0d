namespace Quorate.Compare;

/// <summary>A benchmark workload, which is one row of the comparison report.</summary>
/// <param name="Stem">The first part of its id.</param>
/// <param name="Name">Its description in the report.</param>
/// <param name="Options">The load generator's options for it.</param>
/// <param name="KeysPut">The number of keys that one operation writes.</param>
internal sealed record Workload(string Stem, string Name, string Options, int KeysPut = 0)
{
    private const string Put = "--mix put=100 --distinct", Overwrite = "--mix put=100", Get = "--mix get=100";

    public static Workload Gets { get; } = new("get", "linearizable gets", Get);

    public static Workload Puts { get; } = new("put", "puts", Put, KeysPut: 1);

    /// <summary>Plain puts of the keys and values that <see cref="KubernetesTxns"/> writes.</summary>
    public static Workload KubernetesPuts { get; } =
        new("put-2k", "puts of 2 KiB", Overwrite, KeysPut: 1) { ValueBytes = 2048, Keys = 2000 };

    /// <summary>Transactions that put a key if its mod revision is unchanged, and otherwise get it.</summary>
    public static Workload KubernetesTxns { get; } =
        KubernetesPuts with { Stem = "k8s-txn", Name = "Kubernetes transactions of 2 KiB", Options = "--mix txn=100" };

    /// <summary>
    /// All workloads, grouped into series. Each series runs on fresh nodes. Within a series, reads run first, because a
    /// burst of puts slows down etcd's reads.
    /// </summary>
    public static IReadOnlyList<Workload[]> Series { get; } =
    [
        [
            .. Gets.AtEveryLoad(),
            .. new Workload("stale-get", "serializable gets", $"{Get} --level stale").At(1, 64, 1000).Select(Extra),
            new("range", "ranges of 1,000 keys", $"{Get} --keys-each 1000") { Outstanding = 16 },
            .. Puts.AtEveryLoad(),
        ],
        [
            KubernetesPuts,
            KubernetesTxns,
            new("keep-alive", "lease keep-alives", "--mix renew=100 --open-streams"),
            Extra(new("keep-alive-once", "lease renewals on a new stream each", "--mix renew=100")),
            new("grant", "lease grants", "--mix grant=100"),
        ],
        [Puts with { Stem = "put-64k", Name = "puts of 64 KiB", ValueBytes = 64 << 10, Outstanding = 16 }],
        [
            Extra(new("watch", "watch events, 10 x 10", $"{Put} --watch-streams 10 --watchers-each 10", KeysPut: 1)),
            TxnsOf(1),
            TxnsOf(10),
            Extra(TxnsOf(100)),
        ],
        [Gets with { IsSecure = true }, Puts with { IsSecure = true }],
        [new("sustained", "sustained puts with compaction", Overwrite, KeysPut: 1) { IsSustained = true }],
    ];

    public static IEnumerable<Workload> All => Series.SelectMany(series => series);

    /// <summary>The name by which <c>--only</c> selects this workload.</summary>
    public string Id => IsSustained ? Stem
        : $"{Stem}-{Outstanding}{(IsAtLeader && Outstanding > 1 ? "-leader" : "")}{(IsSecure ? "-tls" : "")}";

    public int Outstanding { get; init; } = 64;

    public int ValueBytes { get; init; } = 256;

    /// <summary>The number of keys that the workload uses; null for all keys in the store.</summary>
    public int? Keys { get; init; }

    /// <summary>Whether all connections go to the leader, instead of being spread over all nodes.</summary>
    public bool IsAtLeader { get; init; }

    /// <summary>Whether the workload runs by default. The others require <c>--all</c>.</summary>
    public bool IsMain { get; init; } = true;

    /// <summary>Whether the workload runs with mutual TLS and a user's token.</summary>
    public bool IsSecure { get; init; }

    /// <summary>Whether the workload is a single long run with periodic compaction.</summary>
    public bool IsSustained { get; init; }

    public bool IsWrite => !Options.StartsWith(Get, StringComparison.Ordinal);

    public int Connections => Outstanding switch { 1 => 1, <= 16 => 4, <= 64 => 8, <= 256 => 32, _ => 100 };

    /// <summary>The load generator's arguments for one run.</summary>
    public string[] Arguments(int keys, int seconds, int seed) =>
    [
        "--grpc", .. Options.Split(' '), "--outstanding", $"{Outstanding}", "--connections", $"{Connections}",
        "--seconds", $"{seconds}", "--keys", $"{Keys ?? keys}", "--value-bytes", $"{ValueBytes}", "--seed", $"{seed}",
    ];

    public override string ToString() =>
        $"{Name}: {Outstanding}/{Connections}, {(IsAtLeader ? "leader" : "all")}{(IsSecure ? ", TLS and auth" : "")}";

    private static Workload TxnsOf(int puts) =>
        new($"txn-of-{puts}", $"transactions of {puts}", $"{Put} --puts-each {puts}", puts);

    private static Workload Extra(Workload row) => row with { IsMain = false };

    private IEnumerable<Workload> AtEveryLoad() =>
        [.. At(1, 64, 1000), .. At(16, 256).Concat((this with { IsAtLeader = true }).At(64, 1000)).Select(Extra)];

    private IEnumerable<Workload> At(params int[] loads) =>
        loads.Select(load => this with { Outstanding = load, IsAtLeader = IsAtLeader || load == 1 });
}
