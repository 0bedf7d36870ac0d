using System.Diagnostics;

namespace Quorate.Cli.Dev;

/// <summary>
/// Resumes a paused node if <c>dev</c> is killed, so that the node can notice that its parent is gone and exit. The
/// guard is a shell that waits for its standard input to close, which happens however this process exits.
/// </summary>
internal sealed class PauseGuard(Process shell) : IDisposable
{
    /// <summary>Returns null on Linux, where the kernel kills even a paused node when its parent dies.</summary>
    public static PauseGuard? StartIfNeeded(int pid) => OperatingSystem.IsLinux() ? null : Start(pid);

    public static PauseGuard Start(int pid) => new(Process.Start(
        new ProcessStartInfo("/bin/sh", ["-c", $"trap '' INT HUP TERM; read line; kill -CONT {pid} 2>/dev/null"])
        {
            RedirectStandardInput = true,
        })!);

    public void Dispose()
    {
        shell.StandardInput.Close();
        shell.Dispose();
    }
}
