using System.Globalization;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Locks;

/// <summary>Relates the names of locks to their keys, which are <c>NAME/LEASE-ID</c>.</summary>
internal static class LockKeys
{
    /// <summary>Returns the name of the lock that a key holds or waits for; null if it is any other key.</summary>
    public static Bytes? NameOf(KeyValue key)
    {
        Bytes suffix = string.Create(CultureInfo.InvariantCulture, $"/{key.Lease.Value:x}");
        if (key.Lease == LeaseId.None || !key.Key.Span.EndsWith(suffix.Span))
        {
            return null;
        }

        return (Bytes)key.Key.Memory[..^suffix.Length];
    }

    /// <summary>The name under which a semaphore is stored. One that names its folder is already complete.</summary>
    public static string OfSemaphore(string name) =>
        IsIn(LockFolders.Semaphores, name) ? name : LockFolders.Semaphores + name;

    /// <summary>Whether a name is in the folder of a kind of lock, after any prefix.</summary>
    public static bool IsIn(string folder, Bytes name) => name.Span.IndexOf(((Bytes)folder).Span) >= 0;
}
