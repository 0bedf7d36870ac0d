namespace Quorate.Server.Services;

/// <summary>The caller and the options of a call, for every API.</summary>
internal sealed record CallOptions(Deadline Deadline, Caller Caller)
{
    /// <summary>
    /// How long after its start the call may wait for a leader, and retry attempts that definitely had no effect. Zero
    /// disables both.
    /// </summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// Whether to retry while the member is overloaded, too. Set for requests that must survive heavy write load, such
    /// as lease renewals.
    /// </summary>
    public bool WaitsForRoom { get; init; }

    /// <summary>How fresh a read must be.</summary>
    public ReadLevel Level { get; init; }

    /// <summary>An idempotency key, with which a repeated write is applied only once. Empty for none.</summary>
    public ReadOnlyMemory<byte> RequestId { get; init; }

    /// <summary>The id of a put, delete or transaction, as the client sent it; see <see cref="WriteIds"/>.</summary>
    public string? WriteId { get; init; }

    /// <summary>Overrides <c>--max-txn-ops</c> for an API that has a limit of its own.</summary>
    public int? MaxTxnOps { get; init; }

    /// <summary>Overrides the size limits, for a command that the server has planned.</summary>
    public Mvcc.CommandBounds? Bounds { get; init; }

    /// <summary>The connection's unsent responses. Large reads wait while there are too many.</summary>
    public SendBacklog? Unsent { get; init; }

    /// <summary>
    /// Reserves the memory for a large response before it is built. The transport releases the reservation once it has
    /// been given the response. Null for callers in this process.
    /// </summary>
    public MemoryReservation? Memory { get; init; }

    /// <summary>Whether the call came from the network, and not from this process.</summary>
    public bool IsFromNetwork => Memory is not null;

    /// <summary>Whether the read runs as <see cref="WorkKind.Read"/> or <see cref="WorkKind.Scan"/> work.</summary>
    public bool IsExpensive { get; init; }

    /// <summary>Whether the read has waited for its turn because its response may be large.</summary>
    public bool IsLarge { get; init; }

    /// <summary>Whether an earlier read of the same call has confirmed that this member is fresh enough.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Cancelled when the client cancels the call or disconnects.</summary>
    public CancellationToken CallerGone { get; init; }
}
