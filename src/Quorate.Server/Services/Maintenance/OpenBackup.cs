using System.Diagnostics;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>A state that is being backed up. Dispose it.</summary>
/// <param name="view">The state.</param>
/// <param name="member">The member that it is from.</param>
internal sealed class OpenBackup(ReadView view, IHostedMember member) : IDisposable
{
    // While the cluster commits writes, a backup rests this many times as long as it has worked.
    private const int RestFactor = 6;

    private static readonly TimeSpan RestMin = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether a downgrade is in progress in that state.</summary>
    public bool IsDowngradeEnabled => view.IsDowngradeEnabled;

    /// <summary>
    /// The pieces of the snapshot file, each with the number of bytes that follow it. Enumerating blocks: it reads the
    /// disk, and pauses to leave the processors to clients.
    /// </summary>
    public IEnumerable<(byte[] Bytes, long Remaining)> Read(CancellationToken cancellationToken)
    {
        var (commit, committedAt, rest) = (member.Raft.Commit, 0L, TimeSpan.Zero);
        var began = Stopwatch.GetTimestamp();
        foreach (var piece in BackupStream.Of(view, cancellationToken))
        {
            if (member.Raft.Commit != commit)
            {
                (commit, committedAt) = (member.Raft.Commit, Stopwatch.GetTimestamp());
            }

            var isBusy = committedAt != 0 && Stopwatch.GetElapsedTime(committedAt) < IdleAfter;
            rest = isBusy ? rest + (RestFactor * Stopwatch.GetElapsedTime(began)) : TimeSpan.Zero;
            if (rest >= RestMin)
            {
                cancellationToken.WaitHandle.WaitOne(rest < RestMax ? rest : RestMax);
                rest = TimeSpan.Zero;
            }

            yield return piece;
            began = Stopwatch.GetTimestamp();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => view.Dispose();
}
