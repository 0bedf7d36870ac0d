namespace Quorate.Client;

/// <summary>Describes one change of a key, with its time and author.</summary>
/// <param name="Revision">The revision of the change.</param>
/// <param name="Key">The key.</param>
/// <param name="Before">The previous version, if there was one and it is still kept.</param>
/// <param name="After">The new version, or <see langword="null"/> if the key was deleted.</param>
public sealed record KeyChange(long Revision, Bytes Key, KeyValue? Before, KeyValue? After)
{
    /// <summary>Gets the time of the change, or <see langword="null"/> if it was not recorded.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>Gets what made the change.</summary>
    public ChangeAuthorKind AuthorKind { get; init; }

    /// <summary>Gets the user name, the client address or the hexadecimal lease ID, if there is one.</summary>
    public string? Author { get; init; }

    /// <summary>
    /// Gets the number of this revision's changes that <see cref="ChangesOptions.LimitPerRevision"/> left out. It is
    /// set only in the last listed change of the revision.
    /// </summary>
    public long Omitted { get; init; }
}
