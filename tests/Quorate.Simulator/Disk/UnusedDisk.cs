using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>The log disk of a member's second process, which never gets an entry or a vote to store.</summary>
internal sealed class UnusedDisk : ILogDisk
{
    public void Submit(DiskWrite write)
    {
    }
}
