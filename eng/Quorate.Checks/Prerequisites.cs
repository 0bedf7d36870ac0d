using System.ComponentModel;

namespace Quorate.Checks;

/// <summary>
/// Tests whether this machine can run a check. Each method returns the reason to skip the check, or null.
/// </summary>
internal static class Prerequisites
{
    public static Task<string?> LinuxAsync() => Task.FromResult(OperatingSystem.IsLinux() ? null : "needs Linux.");

    public static Task<string?> UnixAsync() =>
        Task.FromResult(OperatingSystem.IsWindows() ? "needs Linux or macOS." : null);

    /// <summary>Runs a command. Returns null if it succeeds, or the given reason if it fails or cannot start.</summary>
    public static async Task<string?> CommandAsync(string[] command, string reason)
    {
        try
        {
            using var process = new ChildProcess(command);
            return await process.AwaitExitAsync() == 0 ? null : reason;
        }
        catch (Win32Exception)
        {
            return reason;
        }
    }
}
