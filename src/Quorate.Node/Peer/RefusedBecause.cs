namespace Quorate.Node;

/// <summary>Why a handshake was rejected. The numbers are part of the format; see docs/format/peer.md.</summary>
public enum RefusedBecause : byte
{
    /// <summary>The cluster ids differ.</summary>
    ForeignCluster = 1,

    /// <summary>The member dialed itself.</summary>
    SelfSent = 2,

    /// <summary>The dialer wanted another member than the one it reached.</summary>
    Misdirected = 3,

    /// <summary>The member's data directory has a different id than the one recorded for that member.</summary>
    OtherDirectory = 4,

    /// <summary>The peer's lowest protocol version is above our highest.</summary>
    NewerProtocol = 5,

    /// <summary>The peer's highest protocol version is below our lowest.</summary>
    OlderProtocol = 6,

    /// <summary>The peer's protocol version range is invalid.</summary>
    BadProtocolRange = 7,

    /// <summary>The maximum number of peers is reached.</summary>
    TooMany = 8,

    /// <summary>The dialed node has not finished joining the dialer's cluster. The dialer should retry.</summary>
    Joining = 9,

    /// <summary>The dialed node belongs to no cluster, and the dialer did not invite it to join one.</summary>
    Unconfigured = 10,

    /// <summary>This member id was removed from the cluster.</summary>
    Removed = 11,

    /// <summary>The dialed node was invited to join the dialer's cluster, but holds data of its own.</summary>
    HasData = 12,

    /// <summary>The cluster uses a feature level that the dialer or the dialed node does not support.</summary>
    OlderFeatures = 13,

    /// <summary>The dialed port is a client port, not a peer port.</summary>
    ClientPort = 14,

    /// <summary>The member has lost acknowledged state, as detected by a peer or reported by itself.</summary>
    WentBack = 15,

    /// <summary>Another process runs as this member, on a copy of its data directory.</summary>
    Twin = 16,

    /// <summary>It is not settled yet which of two processes runs as a member; retry.</summary>
    EarlierProcess = 17,

    /// <summary>The dialed port requires TLS, and the dialer sent plaintext.</summary>
    TlsRequired = 18,
}
