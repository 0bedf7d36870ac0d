namespace Quorate.Mvcc;

/// <summary>
/// A small replicated table other than the keys. It is immutable, so every change creates a new one and each view keeps
/// its own. Adding a table to <see cref="ReplicatedTables.All"/> includes it in snapshots and in the hash on every
/// node.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ReplicatedTable
{
    /// <summary>The table's name in snapshots, in ASCII.</summary>
    internal abstract string Name { get; }

    /// <summary>The format version of the table's rows in a snapshot.</summary>
    internal virtual ushort Version => 1;

    /// <summary>The feature level that introduces the table.</summary>
    internal virtual uint Level => 1;

    /// <summary>The number of rows that the table writes to a snapshot.</summary>
    internal abstract int Rows { get; }

    /// <summary>The length of a row in bytes, not 0.</summary>
    internal abstract int RowLength(int row);

    /// <summary>Writes a row, which fills <paramref name="target"/> exactly.</summary>
    internal abstract void WriteRow(int row, Span<byte> target);

    /// <summary>Returns a copy of the table with one more row, while a snapshot is being loaded.</summary>
    /// <param name="row">The encoded row from the snapshot.</param>
    /// <param name="limits">The limits that the loaded table must respect.</param>
    /// <exception cref="StateFormatException">The row breaks a rule of the table.</exception>
    internal abstract ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits);

    /// <summary>Whether this table's <c>Apply</c> method handles commands of the given kind.</summary>
    internal virtual bool Applies(byte kind) => false;

    /// <summary>The feature level that introduces one of this table's command kinds.</summary>
    internal virtual uint LevelOf(byte kind) => Level;

    /// <summary>
    /// Applies a command and returns the resulting table. The result depends only on this table and the command's
    /// bytes. Never throws.
    /// </summary>
    /// <param name="body">The command without its header.</param>
    /// <param name="error">Why the command failed, if it did.</param>
    internal virtual ReplicatedTable Apply(ReadOnlySpan<byte> body, out ApplyError error)
    {
        error = ApplyError.Malformed;
        return this;
    }

    /// <summary>Throws for a row that breaks a rule.</summary>
    /// <exception cref="StateFormatException">The row is invalid.</exception>
    private protected void Require(bool holds, string invariant)
    {
        if (!holds)
        {
            throw StateFormatException.Broken(Name, invariant);
        }
    }
}
