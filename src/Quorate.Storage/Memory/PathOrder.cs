namespace Quorate.Storage;

/// <summary>
/// Compares paths that are kept in memory. Windows has two separators, and <c>Path.GetDirectoryName</c> converts one
/// to the other, so both count as the same.
/// </summary>
internal static class PathOrder
{
    public static IComparer<string> Comparer { get; } = Comparer<string>.Create(Compare);

    public static bool IsDirectlyIn(string path, string directory) =>
        Path.GetDirectoryName(path) is { } parent && Compare(parent, directory) == 0;

    private static int Compare(string one, string other) => string.CompareOrdinal(
        one.Replace(Path.DirectorySeparatorChar, '/'), other.Replace(Path.DirectorySeparatorChar, '/'));
}
