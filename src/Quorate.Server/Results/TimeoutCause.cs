namespace Quorate.Server;

/// <summary>The likely cause of a timeout. These are the causes that etcd's errors distinguish.</summary>
internal enum TimeoutCause
{
    /// <summary>This member sees no specific cause.</summary>
    Unknown,

    /// <summary>The leader was lost while the caller waited.</summary>
    LeaderFailed,

    /// <summary>The leader, or a majority of its followers, has been silent since the request began.</summary>
    ConnectionLost,

    /// <summary>
    /// This member has not applied all committed entries. etcd reports this cause only for lease requests.
    /// </summary>
    NotApplied,
}
