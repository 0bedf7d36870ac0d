using System.Diagnostics;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Serve;

/// <summary>
/// Stops a node when its parent process exits. On Linux the kernel kills it, even if it is suspended or hung. Elsewhere
/// the node watches its parent and shuts down gracefully.
/// </summary>
internal static class ParentWatch
{
    /// <summary>
    /// Completes when the parent has exited. On Linux, this process is killed as soon as the thread that started it
    /// exits, so the parent must keep that thread alive.
    /// </summary>
    public static async Task WaitForEndAsync(int parentPid, CancellationToken cancellationToken)
    {
        if (OperatingSystem.IsLinux())
        {
            Posix.DieWithParent();
        }

        // A different parent pid means that the original parent has already exited.
        if (!OperatingSystem.IsWindows() && Posix.ParentPid() != parentPid)
        {
            return;
        }

        try
        {
            using var parent = Process.GetProcessById(parentPid);
            await parent.WaitForExitAsync(cancellationToken);
        }
        catch (ArgumentException)
        {
            // The parent has already exited.
        }
    }
}
