using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Parsing;

/// <summary>The names of isolation levels. Quorate's own names come first, followed by their SQL aliases.</summary>
internal static class IsolationNames
{
    private static readonly (string Word, Isolation Level)[] Table =
    [
        ("linearizable", Isolation.Linearizable), ("eventual", Isolation.Eventual),
        ("eventual-committed", Isolation.EventualCommitted), ("uncommitted", Isolation.Uncommitted),
        ("bounded-staleness", Isolation.BoundedStaleness),
        ("serializable", Isolation.Linearizable), ("repeatable-read", Isolation.Eventual),
        ("read-committed", Isolation.EventualCommitted), ("read-uncommitted", Isolation.Uncommitted),
    ];

    public static string[] All { get; } = [.. Table.Select(row => row.Word)];

    public static string Of(Isolation level) => Table.First(row => row.Level == level).Word;

    /// <summary>Parses a level's name. Permazen's form, such as <c>EVENTUAL_COMMITTED</c>, is also accepted.</summary>
    /// <exception cref="CommandException">The name is unknown.</exception>
    public static Isolation Read(string word) =>
        Array.IndexOf(All, word.ToLowerInvariant().Replace('_', '-')) is >= 0 and var at
            ? Table[at].Level
            : throw new CommandException(
                $"'{word}' is not an isolation level; use one of {string.Join(", ", All)}");
}
