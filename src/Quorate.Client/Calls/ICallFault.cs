namespace Quorate.Client.Calls;

/// <summary>A failed attempt over gRPC or HTTP, classified so that one retry policy serves both.</summary>
internal interface ICallFault
{
    /// <summary>Why the attempt failed.</summary>
    QuorateErrorReason Reason { get; }

    /// <summary>Whether the attempt definitely had no effect and never will.</summary>
    bool IsNotDone { get; }

    /// <summary>Whether the call may succeed on another endpoint or a little later.</summary>
    bool IsTransient { get; }

    /// <summary>The server's error text, or null if the transport failed.</summary>
    string? ServerMessage { get; }

    /// <summary>The exception from the connection, or null if the server reported the error.</summary>
    Exception? TransportError { get; }

    /// <summary>Whether the attempt was not sent because the endpoint's DNS lookup is still in progress.</summary>
    bool IsLookupPending => CallFault.Find<DialException>(TransportError) is { IsLookupPending: true };

    /// <summary>Creates the exception that is thrown to the application.</summary>
    QuorateException ToException(Endpoint asked);

    /// <summary>The exception for a write that may have been applied.</summary>
    QuorateException ToUnknownOutcome(Endpoint asked);
}
