namespace Quorate.Mvcc;

/// <summary>The constants of docs/format/commands.md.</summary>
internal static class CommandFormat
{
    public const byte Version = 2;

    /// <summary>The size of a header without a principal or request id.</summary>
    public const int HeadBytes = 3;

    public const byte PrincipalFlag = 1;
    public const byte RequestFlag = 2;
    public const byte WriteIdFlag = 4;
    public const byte StampFlag = 8;
    public const byte HeadFlags = PrincipalFlag | RequestFlag | WriteIdFlag | StampFlag;

    public const byte Put = 1;
    public const byte DeleteRange = 2;
    public const byte Txn = 3;
    public const byte Compact = 4;
    public const byte MemberPublish = 5;
    public const byte FeatureLevel = 6;

    /// <summary>
    /// The highest command kind number at feature level 1. Commands with higher numbers were added by later feature
    /// levels, and each is applied by a <c>ReplicatedTable</c>.
    /// </summary>
    public const byte LastOfFirstLevel = FeatureLevel;

    public const byte Range = 7;
    public const byte Alarm = 8;
    public const byte LeaseGrant = 9;
    public const byte LeaseRenew = 10;
    public const byte LeaseRevoke = 11;
    public const byte Commit = 12;
    public const byte Claim = 13;
    public const byte Release = 14;
    public const byte Forget = 15;
    public const byte Downgrade = 20;

    /// <summary>
    /// The command kind for corruption alarms and self-clearing alarms, which need feature level 3. Its body has the
    /// same format as <see cref="Alarm"/>, which is used for NOSPACE alarms that must be disarmed manually.
    /// </summary>
    public const byte AnyAlarm = 25;

    public const byte LeaseRenewBatch = 26;
    public const byte LeaseCheckpoint = 27;
    public const byte Auth = 28;
    public const byte IssueToken = 29;
    public const byte RenewTokens = 30;
    public const byte Policy = 31;
    public const byte Purge = 32;
    public const byte ExpireHistory = 33;
    public const byte CorrectClock = 34;
    public const byte CompactPrefix = 35;

    public const byte IgnoreValueFlag = 1;
    public const byte IgnoreLeaseFlag = 2;
    public const byte PrevKvFlag = 4;
    public const byte PutFlags = IgnoreValueFlag | IgnoreLeaseFlag | PrevKvFlag;

    public const byte KeysOnlyFlag = 1;
    public const byte CountOnlyFlag = 2;
    public const byte RangeFlags = KeysOnlyFlag | CountOnlyFlag;

    public const int PutFixedBytes = 1 + 8 + 4 + 4;
    public const int DeleteRangeFixedBytes = 1 + 4 + 4;
    public const int TxnFixedBytes = 4 + 4 + 4;
    public const int CompareFixedBytes = 1 + 1 + 8 + 4 + 4 + 4;
    public const int OperationFixedBytes = 1 + 4;
    public const int RangeFixedBytes = 3 + (6 * 8) + 4 + 4;
    public const int SpanFixedBytes = 4 + 4;
    public const int CommitFixedBytes = 8 + 8 + 8 + 2 + (5 * 4);
    public const int CommitPutFixedBytes = 4 + 4 + 8;
    public const int AdjustFixedBytes = 4 + 8;
    public const int ClaimFixedBytes = 8 + 8 + 8 + 2 + 4;
    public const int CompactBytes = 8;

    /// <summary>
    /// In a compact command, means the current revision at apply. Other negative revisions count as already compacted.
    /// </summary>
    public const long CompactAtPresent = long.MinValue;

    public const int FeatureLevelBytes = 4;
    public const int AlarmBytes = 1 + 1 + 8;
    public const int MemberPublishFixedBytes = 8 + 2 + 2;
}
