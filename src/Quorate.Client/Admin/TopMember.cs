namespace Quorate.Client.Admin;

/// <summary>A member in a <see cref="TopReport"/>.</summary>
public sealed class TopMember
{
    /// <summary>The member's hexadecimal ID.</summary>
    public string Id { get => field ?? ""; init; }

    /// <summary>The member's name.</summary>
    public string Name { get => field ?? ""; init; }

    /// <summary>Why the totals do not include this member; null if they do.</summary>
    public string? Error { get; init; }
}
