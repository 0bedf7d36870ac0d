using System.Globalization;

namespace Quorate.TestKit;

/// <summary>
/// A binary fixture stored as hex pairs, where <c>#</c> starts a comment. <c>QUORATE_REWRITE=1</c> regenerates it, and
/// the diff shows the format change for review.
/// </summary>
public static class HexFile
{
    private const int BytesInALine = 16;

    /// <summary>Reads a fixture from the test output directory.</summary>
    public static byte[] Read(string name)
    {
        var digits = File.ReadLines(PathOf(AppContext.BaseDirectory, name))
            .Select(static line => line.Split('#')[0].Replace(" ", "", StringComparison.Ordinal));
        return Convert.FromHexString(string.Concat(digits));
    }

    /// <summary>Asserts that the bytes match the fixture.</summary>
    /// <param name="name">The name of the fixture file.</param>
    /// <param name="about">A one-line description, written into the fixture when it is regenerated.</param>
    /// <param name="bytes">The actual output of the code under test.</param>
    /// <param name="sources">The test project's source folder, under which a regenerated fixture is saved.</param>
    public static void Demand(string name, string about, ReadOnlySpan<byte> bytes, string sources)
    {
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(PathOf(sources, name))!);
            File.WriteAllText(PathOf(sources, name), Format(about, bytes));
            return;
        }

        Assert.Equal(Convert.ToHexString(Read(name)), Convert.ToHexString(bytes));
    }

    private static string Format(string about, ReadOnlySpan<byte> bytes)
    {
        var lines = new List<string> { $"# {about}" };
        for (var at = 0; at < bytes.Length; at += BytesInALine)
        {
            var row = bytes.Slice(at, Math.Min(BytesInALine, bytes.Length - at)).ToArray();
            var hex = string.Join(' ', row.Select(one => one.ToString("x2", CultureInfo.InvariantCulture)));
            var text = string.Concat(row.Select(static one => one is > 32 and < 127 ? (char)one : '.'));
            lines.Add($"{hex.PadRight((3 * BytesInALine) - 1)}  # {at:x4} {text}");
        }

        return string.Join('\n', lines) + "\n";
    }

    private static string PathOf(string folder, string name) => Path.Combine(folder, "fixtures", $"{name}.hex");
}
