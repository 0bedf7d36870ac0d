using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Opens the store for the backups that the node takes by itself.</summary>
internal sealed class BackupViews(
    IHostedMember member, KvCalls kv, ClusterCalls cluster, TimeProvider time, ILogger logger) : IBackupViews
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public OpenBackup OpenCurrent(CancellationToken cancellationToken) => Open(ReadLevel.Default, cancellationToken);

    public OpenBackup OpenApplied(CancellationToken cancellationToken) => Open(ReadLevel.Stale, cancellationToken);

    private OpenBackup Open(ReadLevel level, CancellationToken cancellationToken)
    {
        var call = new CallOptions(Deadline.After(time, Timeout), Caller.Node)
        {
            Level = level,
            Wait = Timeout,
            CallerGone = cancellationToken,
        };
        var opened = kv.ViewAsync(Privilege.Root, call).AsTask().GetAwaiter().GetResult();
        return opened.TryGet(out var view, out var failure)
            ? new OpenBackup(view, member, logger)
            : throw new IOException(cluster.Explain(failure).Message);
    }
}
