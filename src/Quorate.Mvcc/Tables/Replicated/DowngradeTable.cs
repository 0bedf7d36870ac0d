namespace Quorate.Mvcc;

/// <summary>Whether an operator has enabled a downgrade through etcd's API: one row if so, else none.</summary>
internal sealed class DowngradeTable : ReplicatedTable
{
    /// <summary>The table when no downgrade is enabled.</summary>
    public static readonly DowngradeTable Empty = new();

    private static readonly DowngradeTable Enabled = new();

    private DowngradeTable()
    {
    }

    /// <inheritdoc/>
    internal override string Name => "downgrade";

    /// <inheritdoc/>
    internal override uint Level => 3;

    /// <inheritdoc/>
    internal override int Rows => this == Enabled ? 1 : 0;

    /// <summary>Whether these tables say that a downgrade is enabled.</summary>
    public static bool IsEnabledIn(ReplicatedTables tables) => tables[tables.Find(Enabled.Name)] == Enabled;

    /// <inheritdoc/>
    internal override int RowLength(int row) => 1;

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target) => target[0] = 1;

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        Require(Rows == 0 && row is [1], "has at most one row, the byte 1");
        return Enabled;
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) => kind == CommandFormat.Downgrade;

    /// <inheritdoc/>
    internal override ReplicatedTable Apply(ReadOnlySpan<byte> body, out ApplyError error)
    {
        error = body is [0 or 1] ? ApplyError.None : ApplyError.Malformed;
        return body switch
        {
            [0] => Empty,
            [1] => Enabled,
            _ => this,
        };
    }
}
