namespace Quorate.Node;

/// <summary>A connection to a peer. Thread-safe.</summary>
public interface IPeerConnection
{
    /// <summary>The other end, for logs.</summary>
    string Remote { get; }

    /// <summary>The minimum network round-trip time; null if the operating system does not report it.</summary>
    TimeSpan? RoundTrip { get; }

    /// <summary>Copies all of <paramref name="bytes"/> into the bounded output, in order, and never blocks.</summary>
    /// <returns>False, with nothing sent, if the buffer is full or the connection is closed.</returns>
    bool TrySend(ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Like <see cref="TrySend"/>, for low-priority data. It uses at most half of the buffer, so that votes and
    /// acknowledgements always fit.
    /// </summary>
    bool TrySendRequest(ReadOnlySpan<byte> bytes);

    /// <summary>Closes the connection immediately and drops unsent data. Idempotent.</summary>
    void Close();
}
