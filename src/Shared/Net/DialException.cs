namespace Shared;

/// <summary>A connection could not be opened, so nothing was sent. The message names the step that failed.</summary>
internal sealed class DialException(string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>Whether every address refused the connection: the host is up, but nothing is listening.</summary>
    public bool IsRefused { get; init; }

    /// <summary>Whether the DNS lookup is still in progress. A retry will use its result.</summary>
    public bool IsLookupPending { get; init; }
}
