using System.Globalization;
using System.Runtime.InteropServices;

namespace Quorate.Cli.Serve;

/// <summary>
/// Unmaps the pages of the executable after startup, which touches most of them although a running node needs about a
/// quarter. They stay in the page cache, where the kernel may reclaim them, and are mapped again on use.
/// </summary>
internal static partial class ExecutablePages
{
    private const int DontNeed = 4;

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    /// <summary>Releases the pages once, shortly from now, unless the result is disposed first.</summary>
    public static IDisposable ReleaseSoon(TimeProvider time) =>
        time.CreateTimer(static _ => Release(), state: null, Delay, Timeout.InfiniteTimeSpan);

    /// <summary>
    /// Finds the mappings of a file that can be read from it again: those that are read-only and have no modified page.
    /// The loader modifies some before it makes them read-only.
    /// </summary>
    /// <param name="smaps">The lines of /proc/PID/smaps.</param>
    /// <param name="path">The file.</param>
    public static IEnumerable<(nuint Start, nuint End)> FindUnmodified(IEnumerable<string> smaps, string path)
    {
        string[]? range = null;
        var isUnmodified = false;
        foreach (var line in smaps)
        {
            switch (line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                case [var addresses, "r--p" or "r-xp", _, _, _, var file] when file == path:
                    (range, isUnmodified) = (addresses.Split('-'), false);
                    break;
                case ["Anonymous:", var size, _]:
                    isUnmodified = size == "0";
                    break;
                case ["Swap:", var size, _]:
                    if (range is not null && isUnmodified && size == "0")
                    {
                        yield return (Parse(range[0]), Parse(range[1]));
                    }

                    range = null;
                    break;
            }
        }

        static nuint Parse(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    private static void Release()
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessPath is not { } path)
        {
            return;
        }

        try
        {
            foreach (var (start, end) in FindUnmodified(File.ReadLines("/proc/self/smaps"), path).ToList())
            {
                _ = Advise(start, end - start, DontNeed);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without /proc, the pages stay mapped.
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
