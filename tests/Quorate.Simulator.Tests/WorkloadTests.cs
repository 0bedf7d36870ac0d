namespace Quorate.Simulator.Tests;

/// <summary>Runs every file in the simulator's <c>workloads</c> folder.</summary>
public sealed class WorkloadTests
{
    private static readonly string[] DefaultTier = ["membership", "service", "transactions", "upgrade"];

    public static TheoryData<string> Names =>
    [
        .. Directory.GetFiles(Path.Join(AppContext.BaseDirectory, "workloads"), "*.json")
            .Select(static file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal),
    ];

    public static TheoryData<string> MainNames => [.. DefaultTier];

    public static TheoryData<string> OtherNames => [.. Names.Except(DefaultTier)];

    [Theory]
    [MemberData(nameof(MainNames))]
    public void Workload_passes_with_the_first_seed(string workload) => Run(workload, from: 1, count: 1);

    [Theory]
    [MemberData(nameof(OtherNames))]
    [Trait("Tier", "Simulator")]
    public void Other_workload_passes_with_the_first_seed(string workload) => Run(workload, from: 1, count: 1);

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Tier", "Nightly")]
    public void Workload_passes_with_four_more_seeds(string workload) => Run(workload, from: 101, count: 4);

    private static void Run(string workload, int from, int count)
    {
        using var output = new StringWriter();

        var exit = Entry.Run(["--from", $"{from}", "--seeds", $"{count}", "--workload", workload], output, output);

        Assert.True(exit == 0, output.ToString());
    }
}
