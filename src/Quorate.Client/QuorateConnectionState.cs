namespace Quorate.Client;

/// <summary>Specifies whether a client can use its cluster.</summary>
public enum QuorateConnectionState
{
    /// <summary>The client has not completed a call or a connection check yet.</summary>
    Idle,

    /// <summary>At least one endpoint serves calls.</summary>
    Connected,

    /// <summary>No endpoint responds, or the cluster has no quorum. The client reconnects automatically.</summary>
    Disconnected,

    /// <summary>The client has been disposed.</summary>
    Closed,
}
