using System.Reflection;

namespace Quorate.Cli.Platform;

/// <summary>What <c>--version</c> prints.</summary>
internal static class CliVersion
{
    private const int CommitDigits = 8;

    /// <summary>The version number, such as <c>0.1.0</c>.</summary>
    public static string Number { get; } = Split().Number;

    /// <summary>
    /// The full version line, such as <c>quorate 0.1.0 (4f1a2b3c)</c>. The commit is omitted if it is unknown.
    /// </summary>
    public static string Line { get; } = Split() is (var number, { Length: > 0 } commit)
        ? $"quorate {number} ({commit[..Math.Min(CommitDigits, commit.Length)]})"
        : $"quorate {Split().Number}";

    private static (string Number, string Commit) Split()
    {
        var whole = typeof(CliVersion).Assembly
            .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";
        var plus = whole.IndexOf('+', StringComparison.Ordinal);
        return plus < 0 ? (whole, "") : (whole[..plus], whole[(plus + 1)..]);
    }
}
