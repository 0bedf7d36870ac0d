namespace Quorate.Server.Services;

/// <summary>The caller and the options of a call, for every API.</summary>
/// <param name="Deadline">When it wants an answer at the latest.</param>
/// <param name="Caller">Who makes the call.</param>
internal sealed record CallOptions(Deadline Deadline, Caller Caller)
{
    /// <summary>
    /// How long it waits for a leader, from the beginning of the call on; meanwhile what was certainly not done is
    /// tried again. Zero: not at all.
    /// </summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// Waits as long for room where too much is waiting: for what must not end because others write much.
    /// </summary>
    public bool WaitsForRoom { get; init; }

    /// <summary>How fresh a read must be.</summary>
    public ReadLevel Level { get; init; }

    /// <summary>Names a write, so that it is applied once however often it comes. Empty: none.</summary>
    public ReadOnlyMemory<byte> RequestId { get; init; }

    /// <summary>The id of a put, delete or transaction, as the client sent it; see <see cref="WriteIds"/>.</summary>
    public string? WriteId { get; init; }

    /// <summary>Overrides <c>--max-txn-ops</c> for an API that has a limit of its own.</summary>
    public int? MaxTxnOps { get; init; }

    /// <summary>The answers that the caller has not taken yet; a read waits while they are many.</summary>
    public SendBacklog? Unsent { get; init; }

    /// <summary>
    /// Where a large response is reserved before it is built. The transport releases it when the response has been
    /// handed over. Null for callers in this process.
    /// </summary>
    public MemoryReservation? Memory { get; init; }

    /// <summary>Whether the call came from the network, and not from this process.</summary>
    public bool IsFromNetwork => Memory is not null;

    /// <summary>Whether the read runs as <see cref="WorkKind.Read"/> or <see cref="WorkKind.Scan"/> work.</summary>
    public bool IsExpensive { get; init; }

    /// <summary>Whether an earlier read of the same call has confirmed that this member is fresh enough.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Says that nobody waits for the answer any more.</summary>
    public CancellationToken CallerGone { get; init; }
}
