namespace Quorate.Server;

/// <summary>Specifies the compatibility mode of the HTTP API; see docs/reference/http-api.md.</summary>
public enum Compat
{
    /// <summary>The native behavior: a missing key returns 404, and a follower forwards writes.</summary>
    None = 0,

    /// <summary>
    /// As in raftdb, hraftd and EASC: a missing key has an empty value, and a follower redirects writes.
    /// </summary>
    Raftdb = 1,

    /// <summary>As in balsa: a follower rejects writes.</summary>
    Balsa = 2,
}
