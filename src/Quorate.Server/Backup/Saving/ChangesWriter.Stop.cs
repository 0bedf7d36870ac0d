using Microsoft.Extensions.Logging;

namespace Quorate.Server;

// The last increment, which is saved during a shutdown.
internal sealed partial class ChangesWriter
{
    // This delays a shutdown, so it is short.
    private static readonly TimeSpan LastSaveTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Saves a last increment during a shutdown, or logs that it could not. It needs no quorum, and a former leader
    /// does it too, because its successor may also be stopping.
    /// </summary>
    public async Task SaveLastAsync()
    {
        using var timeout = new CancellationTokenSource(LastSaveTimeout, time);
        var token = timeout.Token;
        try
        {
            await BackupThread.Start("quorate-changes", () => SaveLast(token)).WaitAsync(token);
        }
        catch (Exception error) when (BackupThread.IsExpected(error))
        {
            var reason = token.IsCancellationRequested
                ? $"the destination took more than {LastSaveTimeout.TotalSeconds} s"
                : error.Message.TrimEnd('.');
            LogLastNotSaved(logger, (_saved ?? Saved)?.Revision ?? 0, reason);
        }
    }

    private void SaveLast(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_last is null && IsStandby)
            {
                return;
            }

            using var source = views.OpenApplied(cancellationToken);
            if (_last?.AppliedIndex == source.AppliedIndex)
            {
                return;
            }

            if (ParentFor(source) is not { } parent)
            {
                RequireSavedByOthers(source.Revision.Value, cancellationToken);
            }
            else if (!IsStandby || !HasSuccessor(parent, cancellationToken))
            {
                // Without a quorum, the file is known to have only the writes that were acknowledged by the last save.
                SaveFile(parent.Backup, source, parent, _saved!.CurrentAt, cancellationToken, isLast: true);
            }
        }
    }

    private bool HasSuccessor(ChainEnd last, CancellationToken cancellationToken) =>
        ChangesName.Of(_destination.ChangesOf(last.Backup).List(cancellationToken))
            .Exists(name => name.Number > _number);

    private void RequireSavedByOthers(long revision, CancellationToken cancellationToken)
    {
        // The former leader may be uploading its last increment.
        BackupThread.WaitForTick(time, cancellationToken);
        var chains = BackupChain.List(_destination, cancellationToken).Chains;
        if (chains.MaxBy(static chain => (chain.End.TakenAt, chain.End.Revision))?.End is { } end)
        {
            _saved = new SavedChanges(end.Revision, end.TakenAt);
        }

        if (!(_saved?.Revision >= revision))
        {
            throw new IOException($"saving them up to revision {revision} would need a complete copy of the store");
        }
    }

    [LoggerMessage(
        2265, LogLevel.Warning, "The changes after revision {Revision} were not backed up before the stop: {Reason}.")]
    private static partial void LogLastNotSaved(ILogger logger, long revision, string reason);
}
