namespace Quorate.Load;

internal enum OperationKind : byte
{
    Put,
    Get,

    /// <summary>If the key is there, put it anew; else look for it. Over gRPC only.</summary>
    Txn,

    /// <summary>Keep a lease alive. Over gRPC only.</summary>
    Renew,

    /// <summary>Grant a lease: before the measured part.</summary>
    Grant,
}

/// <summary>One thing to ask of the cluster.</summary>
internal readonly record struct Operation(OperationKind Kind, long Key);
