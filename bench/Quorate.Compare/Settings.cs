using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>What is compared, and for how long.</summary>
/// <param name="Contenders">The systems to compare. The first is the baseline for ratios.</param>
/// <param name="Subject">What is measured.</param>
/// <param name="Rows">The selected workloads.</param>
/// <param name="Seconds">The duration of one run of a workload against one contender.</param>
/// <param name="SustainedSeconds">The duration of the sustained workload.</param>
/// <param name="Rounds">The number of runs per contender and workload.</param>
/// <param name="Keys">The number of keys loaded before measuring.</param>
/// <param name="PortBase">The first port, or 0 for free ports.</param>
/// <param name="LoadExecutable">A prebuilt load generator; null to publish one.</param>
/// <param name="Keep">Whether the report is written to bench/results.</param>
internal sealed record Settings(
    IReadOnlyList<Contender> Contenders, Subject Subject, IReadOnlyList<Workload> Rows, int Seconds,
    int SustainedSeconds, int Rounds, int Keys, int PortBase, string? LoadExecutable, bool Keep)
{
    public const string LoadFolder = "artifacts/load";

    public static readonly string Help = $"""
        Measures the packages of Quorate (make package) beside real etcd, in turns, by one load generator. Linux only.

          --etcd PATH            etcd's executable; /usr/bin/etcd, or the one that .ci/run has unpacked
          --forms NAMES          folders in artifacts/package, or paths of prebuilt executables: aot,server
          --before PATH          compare with this build of Quorate instead of etcd; selects {PairedRows}
          --alone                measure the forms without etcd; only for throughput and --large
          --all                  all rows but the sustained one, instead of the main ones
          --sustained            add the row of sustained puts with periodic compaction
          --sustained-seconds N  its duration for each contender: 600
          --only ROWS            only these rows: ids separated by commas, or a part of a row's description
          --tls                  compare TLS and a token with plaintext instead
          --large                memory, disk use, restart, failover and a fresh member instead
          --equal-rates          latency, CPU and memory at a tenth and at half of etcd's capacity instead
          --footprint            CPU, memory and file reads of a small or idle cluster, and idle TLS watchers instead
          --distance             latency and catch-up with members 100 ms apart instead; needs unshare, ip and TUN
          --growth               a lone node of Quorate with 10000 keys, ten times as many, and so on
          --folders              ls and a pattern that matches nothing, with 10000 keys and with --keys, instead
          --operations           large ranges, watches, leases, commands, scrapes and TLS handshakes instead
          --keys N               keys: 100000; with --large or --folders 1000000; with --growth up to 10000000 (5 GiB)
          --value-cache SIZE     --value-cache-bytes for the forms, but not for the build given by --before
          --seconds N            of one turn: 2; with --equal-rates 60
          --rounds N             turns of each for a row: 3; with --tls, --equal-rates, --operations or --before 5
          --no-syscalls          skip each row's extra turn, in which perf counts system calls
          --load PATH            a prebuilt load generator, such as {LoadFolder}/Quorate.Load from an earlier run
          --port-base N          the first port; by default, free ports are chosen
          --keep                 writes the page to bench/results

        Rows:
          {string.Join("\n  ", Workload.All.Select(row => row.Id).Chunk(6).Select(ids => string.Join(' ', ids)))}

        Exit code: 0 measured, 1 requests failed or a limit was missed, 2 wrong options. The limits are:
          --before  every row keeps 90 % of its rate
          --folders ls takes at most twice as long as with 10000 keys, and gets beside the pattern have a p99 of 50 ms
          --large   aot, or an executable given by path, uses at most 200 MB of anonymous memory and twice the live data
                    on disk, and restarts in a tenth of etcd's time; with --alone, each form restarts within 1.5 s
        """;

    private const string PairedRows = "get-64,range-16,put-64";

    /// <summary>Whether the run omits the baseline system. Ratios are then relative to the first contender.</summary>
    public bool IsAlone { get; private init; }

    /// <summary>Whether each workload gets an extra run that counts system calls.</summary>
    public bool CountsSyscalls { get; private init; }

    /// <summary>The contenders other than the baseline.</summary>
    public IReadOnlyList<Contender> Forms => [.. Contenders.Skip(IsAlone ? 0 : 1)];

    /// <exception cref="ArgumentException">
    /// An option is invalid, or refers to something that does not exist.
    /// </exception>
    public static Settings Read(Arguments arguments)
    {
        const string installed = "/usr/bin/etcd";
        var etcd = arguments.Text("--etcd", File.Exists(installed) ? installed : "artifacts/etcd" + installed);
        var before = arguments.Text("--before", "");
        var forms = arguments.Text("--forms", "aot,server").Split(',');
        var (subject, keys) = arguments.Switch("--large") ? (Subject.LargeStore, 1_000_000)
            : arguments.Switch("--growth") ? (Subject.Growth, 10_000_000)
            : arguments.Switch("--folders") ? (Subject.Folders, 1_000_000)
            : arguments.Switch("--operations") ? (Subject.Operations, 0)
            : arguments.Switch("--tls") ? (Subject.TlsCost, 100_000)
            : arguments.Switch("--distance") ? (Subject.Distance, 0)
            : arguments.Switch("--footprint") ? (Subject.Footprint, 100_000)
            : arguments.Switch("--equal-rates") ? (Subject.EqualRates, 0)
            : (Subject.Throughput, 100_000);
        var isPaired = before.Length > 0;
        var isAlone = !isPaired && subject is Subject.Throughput or Subject.LargeStore && arguments.Switch("--alone");
        Contender[] baseline = isAlone ? []
            : isPaired ? [Prebuilt(before) with { Name = "before" }]
            : [new Contender("etcd", Build.OfEtcd(etcd), IsNative: true) { IsEtcd = true }];
        var isNoisy = isPaired || subject is Subject.TlsCost or Subject.EqualRates or Subject.Operations;
        var load = arguments.Text("--load", "");
        var cache = arguments.Text("--value-cache", "");
        string[] flags = cache.Length > 0 ? ["--value-cache-bytes", cache] : [];
        var settings = new Settings(
            [.. baseline, .. forms.Select(form => Packaged(form) with { Flags = flags })],
            subject,
            ReadRows(arguments, isPaired && subject == Subject.Throughput),
            Math.Max(1, arguments.Number("--seconds", subject == Subject.EqualRates ? 60 : 2)),
            Math.Max(6, arguments.Number("--sustained-seconds", 600)),
            Math.Max(1, arguments.Number("--rounds", isNoisy ? 5 : 3)),
            Math.Max(1000, arguments.Number("--keys", keys)),
            arguments.Number("--port-base", 0),
            load.Length == 0 ? null
            : File.Exists(load) ? Path.GetFullPath(load)
            : throw new ArgumentException($"there is no load generator at {load}"),
            arguments.Switch("--keep"))
        {
            IsAlone = isAlone,
            CountsSyscalls = !arguments.Switch("--no-syscalls"),
        };
        arguments.RefuseOthers();
        return subject != Subject.TlsCost || settings.Rows.Any(row => row.IsSecure)
            ? settings
            : throw new ArgumentException("--only selects no TLS row");
    }

    private static List<Workload> ReadRows(Arguments arguments, bool isPaired)
    {
        var (all, sustained) = (arguments.Switch("--all"), arguments.Switch("--sustained"));
        var only = arguments.Text("--only", isPaired && !all ? PairedRows : "");
        var ids = only.Split(',');
        var areIds = ids.All(id => Workload.All.Any(row => row.Id == id));
        List<Workload> rows = [.. Workload.All.Where(row => (row.IsSustained && sustained) || IsSelected(row))];
        return rows.Count > 0 ? rows : throw new ArgumentException($"no row matches '{only}'");

        bool IsSelected(Workload row) => areIds ? ids.Contains(row.Id)
            : !row.IsSustained && (only.Length > 0 ? $"{row}".Contains(only) : all || row.IsMain);
    }

    private static Contender Packaged(string form)
    {
        if (form.Contains('/', StringComparison.Ordinal))
        {
            return Prebuilt(form);
        }

        var folder = Path.Combine("artifacts", "package", form);
        return Directory.Exists(folder)
            ? new Contender(form, Build.In(folder), IsNative: form == "aot")
            : throw new ArgumentException($"there is no {folder}: run `make package` first");
    }

    // An executable called "quorate" is labeled with its directory's name, to tell it from other builds.
    private static Contender Prebuilt(string path)
    {
        var (build, file) = (Build.At(path), new FileInfo(path.TrimEnd('/')));
        var name = Path.GetFileNameWithoutExtension(file.Name) == "quorate" ? file.Directory!.Name : file.Name;
        return new Contender(name, build, IsNative: build.Command[0] != "dotnet");
    }
}

/// <summary>The measurement to run. Each is implemented by the class of the same name.</summary>
internal enum Subject
{
    Throughput,
    LargeStore,
    Growth,
    Folders,
    Operations,
    TlsCost,
    Distance,
    Footprint,
    EqualRates,
}

/// <summary>One of the systems that are compared. <c>IsNative</c> is true if it is compiled ahead of time.</summary>
internal sealed record Contender(string Name, Build Build, bool IsNative)
{
    public bool IsEtcd { get; init; }

    /// <summary>Extra command-line flags for this contender's nodes.</summary>
    public IReadOnlyList<string> Flags { get; init; } = [];
}
