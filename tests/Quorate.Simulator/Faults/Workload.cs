using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// A scenario from <c>workloads/NAME.json</c>: required faults, excluded faults and fixed settings. The seed chooses
/// whatever the file omits.
/// </summary>
internal sealed class Workload
{
    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower) },
        ReadCommentHandling = JsonCommentHandling.Skip,
    };

    public string Scenario { get; init; } = "";

    public int? Voters { get; init; }

    public int? Spares { get; init; }

    /// <summary>How many clients watch.</summary>
    public int? WatchClients { get; init; }

    /// <summary>How many clients run transactions. If there are any, no other clients send requests.</summary>
    public int TransactionClients { get; init; }

    /// <summary>How many clients compete for a lock. If there are any, no other clients run.</summary>
    public int LockClients { get; init; }

    /// <summary>Whether the lock has a lease, and another client runs bulk edits over its prefix.</summary>
    public bool EditsLocks { get; init; }

    /// <summary>How many clients manage and use users and roles. If there are any, no other clients run.</summary>
    public int AuthClients { get; init; }

    /// <summary>How many clients call the service layer. If there are any, no other clients run.</summary>
    public int ServiceClients { get; init; }

    /// <summary>
    /// How many clients revert, copy, move and purge keys and set policies. If there are any, no other clients run.
    /// </summary>
    public int HistoryClients { get; init; }

    /// <summary>How many tenants try to fill the quota. If there are any, no other clients run.</summary>
    public int GreedyTenants { get; init; }

    /// <summary>
    /// The feature level that a simulated upgrade starts from. An upgrade from the latest real level goes to an extra
    /// level that exists only in tests.
    /// </summary>
    public uint UpgradesFrom { get; init; } = FeatureLevels.Latest;

    /// <summary>The duration of the fault phase.</summary>
    public int? FaultSeconds { get; init; }

    public int? SnapshotCount { get; init; }

    public int? SnapshotChunkBytes { get; init; }

    public int? KeepEntries { get; init; }

    /// <summary>The size of the store's segment files.</summary>
    public int? StoreSegmentBytes { get; init; }

    /// <summary>
    /// The size of each disk. Setting it enables the full-disk scenario, <see cref="SpaceExhaustion"/>.
    /// </summary>
    public long? DiskBytes { get; init; }

    /// <summary>
    /// How many ticks a follower waits after a leader change before it reports a forwarded proposal's outcome as
    /// unknown. Until then, the old leader can still reject the proposal, which is an outcome that can be checked. To
    /// get more such outcomes, the default is a whole election timeout.
    /// </summary>
    public int? ForwardGraceTicks { get; init; }

    /// <summary>
    /// Whether the range of random election timeouts is split so that each follower gets its own part. If false,
    /// followers more often campaign at the same time.
    /// </summary>
    public bool StaggersElections { get; init; }

    /// <summary>The leader priorities of the first machines. The others have 0.</summary>
    public IReadOnlyList<int> LeaderPriorities { get; init; } = [];

    /// <summary>Faults that are enabled in every seed.</summary>
    public IReadOnlyList<FaultKind> Always { get; init; } = [];

    /// <summary>Faults that are disabled in every seed.</summary>
    public IReadOnlyList<FaultKind> Never { get; init; } = [];

    /// <summary>The mean time between faults, in election timeouts.</summary>
    public double FaultEvery { get; init; } = 3;

    /// <summary>
    /// How many times a seed repeats its cycle: inject faults, then heal a quorum and check that it makes progress.
    /// </summary>
    public int Rounds { get; init; } = 1;

    /// <summary>
    /// The probability that a seed overwrites the memory that the store frees, to expose use-after-free bugs.
    /// </summary>
    public double PoisonChance { get; init; } = 0.1;

    /// <summary>
    /// The probability that a seed sends edge-case requests. To send them in every seed, list <c>OddRequest</c> in
    /// <c>Always</c>.
    /// </summary>
    public double OddChance { get; init; }

    /// <summary>
    /// The probability that a seed injects bit rot into checkpoints. It applies only to seeds with a fixed set of three
    /// or more members.
    /// </summary>
    public double RotChance { get; init; }

    /// <summary>The probability that a seed's machines are far apart; see <see cref="Regions"/>.</summary>
    public double DistantChance { get; init; }

    /// <summary>The probability that a seed has links that work only in part.</summary>
    public double PartialChance { get; init; }

    /// <summary>The probability that a seed starts <see cref="DirectoryCopies"/>.</summary>
    public double CopyChance { get; init; }

    public static Workload Swarm { get; } =
        new() { OddChance = 0.25, RotChance = 0.3, DistantChance = 0.15, PartialChance = 0.25, CopyChance = 0.5 };

    /// <summary>Loads a workload, or returns false with an error message.</summary>
    public static bool TryLoad(string name, out Workload workload, out string error)
    {
        workload = Swarm;
        error = "";
        var folder = Path.Combine(AppContext.BaseDirectory, "workloads");
        var path = Path.Combine(folder, name + ".json");
        if (name.AsSpan().ContainsAny('/', '\\') || !File.Exists(path))
        {
            var known = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.json") : [];
            var names = known.Select(Path.GetFileNameWithoutExtension).Order(StringComparer.Ordinal);
            error = $"there is no workload {name}; there are: {string.Join(", ", names)}";
            return false;
        }

        try
        {
            workload = JsonSerializer.Deserialize<Workload>(File.ReadAllText(path), Options)!;
            return true;
        }
        catch (JsonException fault)
        {
            error = $"{path}: {fault.Message}";
            return false;
        }
    }
}
