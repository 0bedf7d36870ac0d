namespace Quorate.Client;

/// <summary>How a transaction reads a range.</summary>
public sealed record ScanOptions
{
    /// <summary>The most keys to return; 0 is no limit.</summary>
    public long Limit { get; init; }

    /// <summary>Whether it goes from the last key downwards.</summary>
    public bool IsReverse { get; init; }

    /// <summary>Whether the values are left out.</summary>
    public bool KeysOnly { get; init; }
}
