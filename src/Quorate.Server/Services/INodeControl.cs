namespace Quorate.Server.Services;

/// <summary>What the service layer needs from the process that hosts the member.</summary>
internal interface INodeControl
{
    /// <summary>
    /// The latest response to this node's join request, such as <c>127.0.0.1:2379 says: ...</c>; empty if it is not
    /// joining.
    /// </summary>
    string JoinResponse { get; }

    /// <summary>Connects to the client URLs of other nodes.</summary>
    OutgoingConnections Outgoing => new(tls: null);

    /// <summary>Supervises the node's background work; null if the services need their own supervisor.</summary>
    Supervisor? Supervisor => null;

    /// <summary>Starts a graceful shutdown, as a stop signal does, without waiting for it.</summary>
    /// <param name="askedBy">What triggered the shutdown, for the log.</param>
    void BeginStop(string askedBy);
}
