using System.Buffers.Binary;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// A made-up next feature level, for testing upgrades before a real one exists. It adds a table with a count and a sum,
/// and a command that adds a number.
/// </summary>
internal sealed class NextLevelTable : ReplicatedTable
{
    /// <summary>A test-only feature level, one above the latest real one.</summary>
    public static readonly uint NextLevel = FeatureLevels.Latest + 1;

    public const byte CommandKind = 200;

    private const int RowBytes = 2 * sizeof(ulong);

    private NextLevelTable(ulong count, ulong sum) => (Count, Sum) = (count, sum);

    public static NextLevelTable Empty { get; } = new(0, 0);

    /// <summary>How many <c>Add</c> commands have been applied.</summary>
    public ulong Count { get; }

    /// <summary>The sum of the numbers in all applied <c>Add</c> commands.</summary>
    public ulong Sum { get; }

    internal override string Name => "tally";

    internal override uint Level => NextLevel;

    internal override int Rows => Count == 0 ? 0 : 1;

    /// <summary>The store options of a build that supports this level.</summary>
    public static StateMachineOptions Options(int chunkBytes = 1024) => new()
    {
        ChunkBytes = chunkBytes,
        FeatureLevel = NextLevel,
        LaterTables = [Empty],
    };

    /// <summary>Encodes the command that adds a number to the table's sum.</summary>
    public static byte[] Add(ulong number)
    {
        var bytes = new byte[3 + sizeof(ulong)];
        (bytes[0], bytes[1]) = (2, CommandKind);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(3), number);
        return bytes;
    }

    internal override int RowLength(int row) => RowBytes;

    internal override void WriteRow(int row, Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, Count);
        BinaryPrimitives.WriteUInt64LittleEndian(target[sizeof(ulong)..], Sum);
    }

    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits) => new NextLevelTable(
        BinaryPrimitives.ReadUInt64LittleEndian(row), BinaryPrimitives.ReadUInt64LittleEndian(row[sizeof(ulong)..]));

    internal override bool Applies(byte kind) => kind == CommandKind;

    internal override ReplicatedTable Apply(ReadOnlySpan<byte> body, out ApplyError error)
    {
        error = body.Length == sizeof(ulong) ? ApplyError.None : ApplyError.Malformed;
        return error == ApplyError.None
            ? new NextLevelTable(Count + 1, Sum + BinaryPrimitives.ReadUInt64LittleEndian(body))
            : this;
    }
}
