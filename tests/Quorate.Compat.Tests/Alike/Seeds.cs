using System.Globalization;

namespace Quorate.Compat.Tests.Alike;

/// <summary>COMPAT_SEEDS selects one seed, such as 17, or a range, such as 1-100.</summary>
internal sealed record Seeds(int First, int Last)
{
    /// <summary>How many calls one seed makes.</summary>
    public const int Calls = 1000;

    // This environment variable has no QUORATE_ prefix, because a node fails to start if it sees an unknown variable
    // with that prefix.
    private const string Variable = "COMPAT_SEEDS";

    public static readonly Seeds Usual = new(1, 8);

    public static Seeds Wanted()
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { } text)
        {
            return Usual;
        }

        var ends = text.Split('-').Select(static end => int.Parse(end, CultureInfo.InvariantCulture)).ToArray();
        return new Seeds(ends[0], ends[^1]);
    }

    /// <summary>Whether the calls of a seed go through the JSON gateway.</summary>
    public static bool SpeaksJson(int seed) => seed % 3 == 0;

    /// <summary>The command that reruns one seed.</summary>
    public static string Replay(int seed) =>
        $"{Variable}={seed} dotnet test tests/Quorate.Compat.Tests --filter {nameof(RandomCallsTests)}";
}
