namespace Quorate.Load;

internal enum OperationKind : byte
{
    Put,
    Get,

    /// <summary>
    /// A compare-and-swap, as Kubernetes uses: put the key if its mod revision is unchanged, otherwise get it. Over
    /// gRPC only.
    /// </summary>
    Txn,

    /// <summary>Keep a lease alive. Over gRPC only.</summary>
    Renew,

    /// <summary>Grant a lease. Over gRPC only.</summary>
    Grant,
}

/// <summary>One request. <c>Revision</c> is the mod revision that a transaction expects.</summary>
internal readonly record struct Operation(OperationKind Kind, long Key, int Revision = 0);
