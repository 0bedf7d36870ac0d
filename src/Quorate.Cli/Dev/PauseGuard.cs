using System.Diagnostics;

namespace Quorate.Cli.Dev;

/// <summary>
/// Continues a paused node if <c>dev</c> is killed, so that the node can notice it and stop. The guard is a shell that
/// waits for the end of its input, which comes when this process exits for any reason.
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
