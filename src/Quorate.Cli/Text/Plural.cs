namespace Quorate.Cli.Text;

/// <summary>A count with its noun: <c>1 key</c>, <c>2 keys</c>.</summary>
internal static class Plural
{
    public static string Of(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
