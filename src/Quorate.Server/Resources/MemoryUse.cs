namespace Quorate.Server;

/// <summary>
/// What a connection holds memory for. Each use has its own fair share, so a client with many watches can still put,
/// and one that is reading a large range can still renew its leases.
/// </summary>
internal enum MemoryUse
{
    /// <summary>The state of calls in progress, including small request bodies.</summary>
    Calls,

    /// <summary>Watch streams and their watchers.</summary>
    Watches,

    /// <summary>The socket's output buffer.</summary>
    Buffers,

    /// <summary>Large request bodies, responses, and queued watch events.</summary>
    Data,
}
