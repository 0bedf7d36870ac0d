using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// One salvage of a data directory. It verifies the directory, and keeps it locked while its values are read.
/// </summary>
internal sealed class SalvageRun : IDisposable
{
    private readonly List<string> _notes = [];
    private readonly IDisposable? _lock;
    private readonly SalvageSource _source;
    private readonly bool _isEndUnverified;

    // These make no key uncertain, because the member has since served its state to clients.
    private readonly IReadOnlyList<string> _earlierGaps;

    public SalvageRun(IFileSystem files, string path, int? generation)
    {
        _lock = Lock(files, path);
        try
        {
            _source = SalvageSource.Open(files, path, generation);
            var salvage = new DirectorySalvage(_source);
            _isEndUnverified = salvage.IsEndUnverified;
            _earlierGaps = salvage.EarlierGaps;
            State = salvage.Load();
            _notes.AddRange(salvage.Notes);
            if (salvage.HasTornTail)
            {
                _notes.Add("the last write to the WAL is incomplete, as after a crash; it is ignored, as at startup");
            }

            _notes.AddRange(_source.Retained.Select(static number =>
                $"the directory retains data from before damage or a recovery; --generation {number} reads it"));
        }
        catch
        {
            _lock?.Dispose();
            throw;
        }
    }

    public SalvagedState State { get; }

    /// <inheritdoc cref="SalvageSource.NodeName"/>
    public string? NodeName => _source.NodeName;

    public SalvageReport Report(string? backup, bool keepsUncertain) => new(
        _source.Directory, backup, State.Machine.CurrentRevision.Value, State.CountKeys(keepsUncertain),
        _source.Files.Findings, State.Losses.Lost, [.. _earlierGaps, .. State.Losses.Gaps], State.Losses.Uncertain,
        _notes)
    {
        IsEndUnverified = _isEndUnverified,
    };

    public void Dispose()
    {
        State.Dispose();
        _lock?.Dispose();
    }

    private IDisposable? Lock(IFileSystem files, string path)
    {
        try
        {
            return new OverlayFileSystem(files).TryLock(Path.Join(path, DirectoryInventory.LockName))
                ?? throw new IdentityException(path, $"{path} is in use by another process: stop the node first");
        }
        catch (StorageException fault) when (fault is not IdentityException)
        {
            // Continue without the lock file, because a failing disk is often mounted read-only.
            _notes.Add($"the directory is not locked, so make sure that its node is stopped ({fault.Message})");
            return null;
        }
    }
}
