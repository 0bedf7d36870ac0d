namespace Quorate.Node;

/// <summary>For how long a follower's disk has hung while the rest of the cluster continues.</summary>
internal enum DiskStall
{
    /// <summary>The disk works, or clients would be no better off at another member.</summary>
    None,

    /// <summary>For half an election timeout. Lease renewals are forwarded to the leader.</summary>
    Brief,

    /// <summary>For an election timeout. Clients are sent to other members.</summary>
    Lasting,
}
