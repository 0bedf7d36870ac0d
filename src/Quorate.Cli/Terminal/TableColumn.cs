namespace Quorate.Cli.Terminal;

/// <summary>A column of a table.</summary>
/// <param name="Title">The header. It is a single word, so that scripts can split columns at spaces.</param>
/// <param name="Rank">
/// Columns with the highest rank are dropped first on a narrow terminal. Rank 0 is always shown.
/// </param>
internal sealed record TableColumn(string Title, int Rank = 0)
{
    /// <summary>Whether the column is numeric, and therefore right-aligned.</summary>
    public bool IsNumber { get; init; }

    /// <summary>Whether cells may be truncated. Names, ids and addresses never are, because users copy them.</summary>
    public bool MayBeCut { get; init; }
}

/// <summary>A row of a table: as many cells as it has columns.</summary>
internal sealed record TableRow(params string[] Cells)
{
    public LineStyle Style { get; init; }
}
