namespace Quorate.Server.Services;

/// <summary>The deadline, caller and options of one call, in the form that all APIs share.</summary>
internal sealed record CallOptions(Deadline Deadline, Caller Caller)
{
    /// <summary>
    /// How long the call may keep waiting for a leader or retrying, measured from its start. Only attempts that
    /// definitely had no effect are retried. Zero disables both waiting and retrying.
    /// </summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// Whether the call is retried until its deadline while the member is overloaded, whatever <see cref="Wait"/> is.
    /// Set for requests that must survive heavy write load, such as lease renewals.
    /// </summary>
    public bool RetriesWhenOverloaded { get; init; }

    /// <summary>How fresh a read must be.</summary>
    public ReadLevel Level { get; init; }

    /// <summary>An idempotency key, with which a repeated write is applied only once. Empty for none.</summary>
    public ReadOnlyMemory<byte> RequestId { get; init; }

    /// <summary>The id of a put, delete or transaction, as the client sent it; see <see cref="WriteIds"/>.</summary>
    public string? WriteId { get; init; }

    /// <summary>Overrides <c>--max-txn-ops</c> for an API that has a limit of its own.</summary>
    public int? MaxTxnOps { get; init; }

    /// <summary>
    /// Overrides the size limits for a command that the server builds itself: a revert, copy or move.
    /// </summary>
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

    /// <summary>
    /// Whether the read is costly enough to be scheduled apart from short requests: as <see cref="WorkKind.Read"/>
    /// work, or as <see cref="WorkKind.Scan"/> work if it may wait for the disk.
    /// </summary>
    public bool IsExpensive { get; init; }

    /// <summary>
    /// Whether the read is allowed to build a large response. Large or expensive reads must first wait in a queue, and
    /// <c>ReadPipeline</c> sets this after that wait.
    /// </summary>
    public bool MayBuildLargeResponse { get; init; }

    /// <summary>
    /// Whether an earlier read of the same call has already confirmed that this member's state is recent enough for the
    /// requested <c>Level</c>.
    /// </summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Cancelled when the client cancels the call or disconnects.</summary>
    public CancellationToken CallerGone { get; init; }
}
