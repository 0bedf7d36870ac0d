using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>What the threads for scheduled and continuous backups have in common.</summary>
internal static class BackupThread
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs work that blocks on its own thread.</summary>
    public static Task Start(string name, Action work) => Task.Factory.StartNew(
        () =>
        {
            Thread.CurrentThread.Name = name;
            SegmentFile.WaitForRepairsOnThisThread();
            work();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static void WaitForTick(TimeProvider time, CancellationToken stopping) => Task.Delay(Tick, time, stopping)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();

    /// <summary>Whether a backup can fail like this without a bug, so that the log needs no stack trace.</summary>
    public static bool IsExpected(Exception error) => error is IOException or UnauthorizedAccessException
        or StorageException or InvalidDataException or OperationCanceledException;
}
