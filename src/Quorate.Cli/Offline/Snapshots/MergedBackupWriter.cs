using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Mvcc;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// Writes the state of a backup and its increments as one backup. The versions are first read to lay out the file,
/// which shows as "merging", and then written.
/// </summary>
internal sealed class MergedBackupWriter(OpenChain chain, CliContext context)
{
    // The size of the backup; 0 until it has been laid out.
    private long _totalBytes;

    /// <summary>Writes the backup, and returns its size before compression.</summary>
    public long Write(SnapshotOutput output)
    {
        // Do not intercept signals when writing to a pipe: there is nothing to clean up, and a write may block.
        using var stop = output.IsStream ? null : new Interruption(context, CancellationToken.None);
        var token = stop?.Token ?? CancellationToken.None;
        output.Write(target => CopyTo(target, token), () => _totalBytes, token);
        return _totalBytes;
    }

    private void CopyTo(Stream target, CancellationToken cancellationToken)
    {
        using var merging = ProgressDisplay.Start(context, "merging", "versions");
        using var writing = new ProgressDisplay(context);
        var state = chain.State.ToState(new Revision(chain.Revision));
        state = state with { Versions = Observe(state.Versions, merging, cancellationToken) };
        using var machine = state.LoadWithoutValues();
        using var view = machine.OpenView();
        foreach (var (bytes, remaining) in BackupStream.Of(view, state, chain.State.AppliedIndex, cancellationToken))
        {
            merging.Dispose();
            _totalBytes = Math.Max(_totalBytes, bytes.Length + remaining);
            target.Write(bytes);
            writing.Report("writing", _totalBytes - remaining, _totalBytes);
        }
    }

    // Makes each pass over the versions cancelable, and shows its progress until writing begins.
    private IEnumerable<T> Observe<T>(
        IEnumerable<T> versions, ProgressDisplay merging, CancellationToken cancellationToken)
    {
        foreach (var (done, version) in versions.Index())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_totalBytes == 0)
            {
                merging.Report("merging", done, total: null);
            }

            yield return version;
        }
    }
}
