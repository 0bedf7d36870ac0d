using Quorate.Storage;

namespace Quorate.Node.Tests.Hosting;

/// <summary>A disk that fails from a chosen call onward, until it is healed.</summary>
internal sealed class FailingDisk
{
    private int _callsLeft = int.MaxValue;

    /// <summary>Wraps a file system, so that its mutating calls fail when this disk does.</summary>
    public IFileSystem Over(IFileSystem files) => new FaultyDisk(files, OnCall);

    /// <summary>Makes the disk start failing after the given number of further calls that modify it.</summary>
    public void FailAfter(int calls) => _callsLeft = calls;

    /// <summary>A callback that runs once, at the start of the next call that modifies the disk.</summary>
    public Action? AtNextCall { get; set; }

    public void Heal() => _callsLeft = int.MaxValue;

    private void OnCall(DiskCall call)
    {
        if (!call.Modifies)
        {
            return;
        }

        var act = AtNextCall;
        AtNextCall = null;
        act?.Invoke();
        if (_callsLeft == 0)
        {
            throw new StorageException(call.Path, $"{call.Path} cannot be changed: the disk fails.", inner: null);
        }

        _callsLeft--;
    }
}
