using System.Text.Unicode;

namespace Quorate.Cli.Platform;

/// <summary>
/// Works around two .NET behaviors: SIGINT stays ignored if the process starts that way, and invalid UTF-8 in arguments
/// is silently replaced.
/// </summary>
internal static class ProcessSetup
{
    // The commands that run until they are stopped, and three flags that imply the "shell" command.
    private static readonly string[] LongRunning =
    [
        "serve", "dev", "shell", "watch", "lock", "elect", "keep-alive", "make-mirror", "check", "--raft-dir",
        "--raft", "--kv-mode", "top",
    ];

    /// <summary>
    /// Makes long-running commands respond to SIGINT. A script's background job, such as <c>quorate serve &amp;</c>,
    /// starts with SIGINT ignored, and .NET installs no handler for an ignored signal. Call this before the console is
    /// first used, which is when the runtime checks.
    /// </summary>
    public static void EnableSigint(string[] args)
    {
        if (!OperatingSystem.IsWindows() && args.Any(word => LongRunning.Contains(word.Split('=')[0])))
        {
            Posix.StopIgnoring(Posix.Sigint);
        }
    }

    /// <summary>The first argument in which the runtime has replaced invalid bytes with U+FFFD; null if none.</summary>
    public static string? FindInvalidArgument(string[] args)
    {
        const string rawArguments = "/proc/self/cmdline";
        return Array.Find(args, word => word.Contains('\uFFFD')) is { } suspect
            && File.Exists(rawArguments) && !Utf8.IsValid(File.ReadAllBytes(rawArguments))
                ? suspect
                : null;
    }
}
