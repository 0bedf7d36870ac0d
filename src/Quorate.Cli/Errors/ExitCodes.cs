namespace Quorate.Cli.Errors;

/// <summary>The process exit codes; see docs/reference/command-line.md.</summary>
internal static class ExitCodes
{
    public const int Ok = 0;

    /// <summary>A general failure, including invalid server settings and fatal server errors.</summary>
    public const int Error = 1;

    /// <summary>A client command has invalid arguments.</summary>
    public const int Usage = 2;

    /// <summary>The key is missing, and <c>--fail-missing</c> asked for this code.</summary>
    public const int NotFound = 3;

    /// <summary>The prefix that <c>check</c> would write to already has keys. etcdctl uses the same code.</summary>
    public const int PrefixInUse = 3;

    /// <summary>The condition of <c>put</c> does not hold, so nothing was written.</summary>
    public const int ConditionFailed = 4;

    /// <summary>There are differences, and <c>--exit-code</c> asked for this code.</summary>
    public const int Differs = 4;

    /// <summary><c>snapshot save</c> has failed, for any reason. etcdctl uses the same code.</summary>
    public const int NotSaved = 5;

    /// <summary>No response arrived in time. A write may or may not have been applied.</summary>
    public const int Timeout = 5;

    /// <summary>The cluster has no leader, so nothing was done.</summary>
    public const int NoQuorum = 6;

    /// <summary>
    /// <c>lock</c> gave up because the lock is held. This is EX_TEMPFAIL, which few commands return themselves.
    /// </summary>
    public const int LockHeld = 75;
}
