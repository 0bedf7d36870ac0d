namespace Quorate.Client;

/// <summary>Where a transaction stands.</summary>
public enum TransactionState
{
    /// <summary>It takes reads and writes.</summary>
    Open,

    /// <summary>Its commit was sent and has no answer yet, so it may have been applied.</summary>
    InDoubt,

    /// <summary>It was committed.</summary>
    Committed,

    /// <summary>It lost a conflict or ran out of time. Nothing was written.</summary>
    Failed,

    /// <summary>It was disposed of while it was open. Nothing was written.</summary>
    RolledBack,
}
