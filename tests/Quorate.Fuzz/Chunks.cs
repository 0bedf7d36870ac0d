namespace Quorate.Fuzz;

/// <summary>
/// Packs several byte strings into one input. A separator is used instead of lengths, so a mutation that inserts or
/// deletes bytes affects only one chunk.
/// </summary>
internal static class Chunks
{
    private static readonly byte[] Separator = [0xfe, 0xd3, 0xa7];

    /// <summary>Joins the chunks into one fuzzer input, with a separator between them.</summary>
    public static byte[] Join(params IEnumerable<byte[]> chunks) =>
        [.. chunks.SelectMany(static chunk => Separator.Concat(chunk)).Skip(Separator.Length)];

    /// <summary>Splits the input into chunks at each separator. Every input is valid.</summary>
    public static List<byte[]> Split(ReadOnlySpan<byte> input)
    {
        var chunks = new List<byte[]>();
        foreach (var range in input.Split<byte>(Separator))
        {
            chunks.Add(input[range].ToArray());
        }

        return chunks;
    }
}
